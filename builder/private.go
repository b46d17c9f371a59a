package builder

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"

	"paas/builder/detect"
	"paas/internal/atomicfile"
)

// privateImages records the images that entered the engine through a login. All apps share the engine, so without it
// any app could use another's private image by its name or ID. It is safe for concurrent use.
type privateImages struct {
	file string
	mu   sync.Mutex // guards the file
}

// grants maps an image ID to the fingerprints of the logins that have pulled it; "" is an anonymous pull. It also
// has a pendingKey for each repository with a pull whose image is not recorded yet.
type grants map[string][]string

func pendingKey(ref string) string { return "pulling " + repositoryName(ref) }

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

// update changes the record, and writes it if change returns true.
func (p *privateImages) update(change func(grants) bool) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	all, err := p.read()
	if err != nil || !change(all) {
		return err
	}
	data, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return atomicfile.Write(p.file, data, 0o600)
}

// mayUse reports whether the engine's image for ref is public, or was pulled with the app's login for ref.
func (j *job) mayUse(ref string, image detect.ImageFacts) (may bool, err error) {
	fingerprints := []string{"", j.b.fingerprint(j.loginFor(ref))}
	err = j.b.private.update(func(all grants) bool {
		granted, private := all[image.ID]
		_, pending := all[pendingKey(ref)]
		may = !private && !pending || slices.ContainsFunc(granted, func(f string) bool { return slices.Contains(fingerprints, f) })
		return false
	})
	return may, err
}

// guardsPull reports whether a pull of ref may bring a private image.
func (j *job) guardsPull(ref string) bool { return j.loginFor(ref) != (Login{}) && !isOfficial(ref) }

// beginPull closes the unrecorded images of ref's repository to all apps, in case recordPull never runs. undo is for a
// pull that the registry has refused.
func (j *job) beginPull(ref string) (undo func(), err error) {
	added := false
	if j.guardsPull(ref) {
		err = j.b.private.update(func(all grants) bool {
			_, pending := all[pendingKey(ref)]
			all[pendingKey(ref)], added = nil, !pending
			return added
		})
	}
	return func() {
		if added { // a mark that stays only causes a further pull
			_ = j.b.private.update(func(all grants) bool { delete(all, pendingKey(ref)); return true })
		}
	}, err
}

// recordPull records that the app's login for ref, or an anonymous pull, has fetched an image. If the app could use the
// image before, it gets no entry: a public image stays public.
func (j *job) recordPull(ctx context.Context, ref string, image detect.ImageFacts, usableBefore string) error {
	return j.b.private.update(func(all grants) bool {
		_, private := all[image.ID]
		if !j.guardsPull(ref) && !private {
			return false
		}
		fingerprint := ""
		if j.guardsPull(ref) {
			fingerprint = j.b.fingerprint(j.loginFor(ref))
			delete(all, pendingKey(ref))
		}
		if image.ID == usableBefore || slices.Contains(all[image.ID], fingerprint) {
			return true
		}
		maps.DeleteFunc(all, func(id string, granted []string) bool {
			if granted == nil { // a pending pull
				return false
			}
			ok, err := j.present(ctx, id)
			return err == nil && !ok
		})
		all[image.ID] = append(all[image.ID], fingerprint)
		return true
	})
}
