package builder

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"

	"github.com/distribution/reference"

	"paas/builder/detect"
	"paas/internal/atomicfile"
)

// baseOrigins records whether base images were built or loaded on this host. containerd's store reports such an image
// as pulled once a build has used it, and a refresh would then replace it with whatever a registry has under that name.
// It is safe for concurrent use.
type baseOrigins struct {
	file string
	mu   sync.Mutex // guards the file
}

// baseOrigin records which image a name referred to at the last build, and whether it was local.
type baseOrigin struct {
	ID    string `json:"id"`
	Local bool   `json:"local"`
}

// isLocal returns the recorded origin of an image. If there is none, it calls ask and records the result.
func (o *baseOrigins) isLocal(name, id string, ask func() (local bool, err error)) (bool, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	all, err := o.read()
	if err != nil || all[name].ID == id {
		return all[name].Local, err
	}
	local := hasLocal(all, name, id)
	if !local {
		if local, err = ask(); err != nil {
			return false, err
		}
	}
	all[name] = baseOrigin{id, local}
	data, err := json.Marshal(all)
	if err != nil {
		return false, err
	}
	return local, atomicfile.Write(o.file, data, 0o600)
}

// knownLocal reports whether an image is recorded as local.
func (o *baseOrigins) knownLocal(name, id string) (bool, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	all, err := o.read()
	return hasLocal(all, name, id), err
}

// hasLocal ignores the tag of name, as the engine does when it reports an origin.
func hasLocal(all map[string]baseOrigin, name, id string) bool {
	for other, origin := range all {
		if origin == (baseOrigin{id, true}) && sameRepository(other, name) {
			return true
		}
	}
	return false
}

// read returns the origins by the name of their image. The caller holds mu.
func (o *baseOrigins) read() (map[string]baseOrigin, error) {
	all := map[string]baseOrigin{}
	data, err := os.ReadFile(o.file)
	if err == nil {
		err = json.Unmarshal(data, &all)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the origins of base images from %s (delete it if it is damaged): %w", o.file, err)
	}
	return all, nil
}

// isLocalBase reports whether the engine's image for ref was built or loaded here. Call it before each build that uses
// the image, because containerd reports it as pulled afterwards.
func (b *Builder) isLocalBase(ctx context.Context, ref string, image detect.ImageFacts) (bool, error) {
	ask := func() (bool, error) {
		o, told, err := b.engine.originOf(ctx, ref)
		return !o.matches(ref, told) || len(o.Identity.Build) > 0, err
	}
	name, err := reference.ParseDockerRef(ref)
	if err != nil || !b.engine.containerd.Load() { // an ID names no registry, and other stores remember the origin
		return ask()
	}
	return b.origins.isLocal(name.String(), image.ID, ask)
}

// pulled reports whether the engine's image for ref came from the registry that ref names. It records nothing.
func (b *Builder) pulled(ctx context.Context, ref string, image detect.ImageFacts) (bool, error) {
	if local, err := b.origins.knownLocal(ref, image.ID); err != nil || local {
		return false, err
	}
	o, told, err := b.engine.originOf(ctx, ref)
	return o.matches(ref, told), err
}
