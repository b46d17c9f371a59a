package builder

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"

	"paas/builder/detect"
	"paas/identity"
)

// privateImages records the images that entered the engine through a login. All apps share the engine, so without it
// any app could use another's private image by its name or ID. It is safe for concurrent use.
type privateImages struct {
	file string
	mu   sync.Mutex // guards the file
}

// grants maps an image ID to the fingerprints of the logins that have pulled it; "" is an anonymous pull.
type grants map[string][]string

func (p *privateImages) read() (grants, error) {
	all := grants{}
	data, err := os.ReadFile(p.file)
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &all)
	}
	if err != nil {
		return nil, fmt.Errorf("read the list of private images %s: %w", p.file, err)
	}
	return all, nil
}

// admits reports whether an image is public, or was pulled with one of the logins.
func (p *privateImages) admits(id string, fingerprints []string) (bool, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all, err := p.read()
	granted, private := all[id]
	return err == nil && (!private || slices.ContainsFunc(granted, func(f string) bool {
		return f == "" || slices.Contains(fingerprints, f)
	})), err
}

// grant records a pull. It forgets the images for which gone is true.
func (p *privateImages) grant(id, fingerprint string, gone func(id string) bool) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	all, err := p.read()
	if err != nil || slices.Contains(all[id], fingerprint) || all[id] == nil && fingerprint == "" {
		return err
	}
	for other := range all {
		if gone(other) {
			delete(all, other)
		}
	}
	all[id] = append(all[id], fingerprint)
	data, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return identity.WriteFile(p.file, data)
}

// mayUse reports whether the app has the right to an image of the engine.
func (j *job) mayUse(image detect.ImageFacts) (bool, error) {
	var fingerprints []string
	for _, l := range j.req.Logins {
		fingerprints = append(fingerprints, j.b.fingerprint(l))
	}
	return j.b.private.admits(image.ID, fingerprints)
}

// recordPull records that the app's login for ref, if it has one, has pulled an image. If the app could use the image
// before, nothing changes: a public image stays public.
func (j *job) recordPull(ctx context.Context, ref string, image detect.ImageFacts, usableBefore string) error {
	if isOfficial(ref) || image.ID == usableBefore {
		return nil
	}
	return j.b.private.grant(image.ID, j.b.fingerprint(j.loginFor(ref)), func(id string) bool {
		ok, err := j.present(ctx, id)
		return err == nil && !ok
	})
}
