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

	"paas/atomicfile"
	"paas/builder/detect"
)

// localBases records the base images that were built or loaded on this host. containerd's store reports such an image
// as pulled once a build has used it, and a refresh would then replace it with whatever a registry has under that name.
// It is safe for concurrent use.
type localBases struct {
	file string     // maps each name to an image ID
	mu   sync.Mutex // guards the file
}

// includes reports whether the image with that name and ID is local, which it is for good once seenLocal has been set.
func (l *localBases) includes(ref, id string, seenLocal bool) (bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := map[string]string{}
	data, err := os.ReadFile(l.file)
	if err == nil {
		err = json.Unmarshal(data, &all)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("read the list of local base images %s: %w", l.file, err)
	}
	if all[ref] == id || !seenLocal {
		return all[ref] == id, nil
	}
	all[ref] = id
	if data, err = json.Marshal(all); err != nil {
		return false, err
	}
	return true, atomicfile.Write(l.file, data, 0o600)
}

// isLocalBase reports whether the engine's image for ref was built or loaded here. It must precede each build on it.
func (b *Builder) isLocalBase(ctx context.Context, ref string, image detect.ImageFacts) (bool, error) {
	o, told, err := b.engine.originOf(ctx, ref)
	if err != nil {
		return false, err
	}
	local := !o.matches(ref, told) || len(o.Identity.Build) > 0
	name, err := reference.ParseDockerRef(ref)
	if o.Descriptor == nil || err != nil {
		return local, nil // other stores remember the origin, and an ID names no registry
	}
	return b.localBases.includes(name.String(), image.ID, local)
}
