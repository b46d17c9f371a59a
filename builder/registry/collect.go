package registry

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/distribution/distribution/v3"
	"github.com/distribution/distribution/v3/registry/storage"
	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/opencontainers/go-digest"
	v1 "github.com/opencontainers/image-spec/specs-go/v1"

	"paas/cluster"
	"paas/wait"
)

// GracePeriod is the time for which a new image is kept without being held. It amply covers the time between a push and
// the creation of its release.
const GracePeriod = 15 * time.Minute

// Key identifies an image, regardless of the size and platform in a cluster.Image.
type Key struct{ Repository, Digest string }

// KeyOf returns the key of an image.
func KeyOf(i cluster.Image) Key { return Key{i.Repository, i.Digest} }

// Hold sets the images to keep. Run copies the missing images from other servers.
func (r *Registry) Hold(keep map[cluster.Image]bool) {
	wanted := map[Key]bool{}
	for i, yes := range keep {
		if yes {
			wanted[KeyOf(i)] = true
		}
	}
	r.mu.Lock()
	for k := range r.fresh {
		if wanted[k] && !r.keep[k] { // its release has been created, and decides from now on
			delete(r.fresh, k)
		}
	}
	r.keep = wanted
	r.mu.Unlock()
	r.telling.Do(func() { close(r.told) })
	wait.Notify(r.wanting)
}

// Kept returns the images to keep at now: the held images and the images within their GracePeriod. It returns nil
// before the first Hold.
func (r *Registry) Kept(now time.Time) map[Key]bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.keep == nil {
		return nil
	}
	all := make(map[Key]bool, len(r.keep)+len(r.fresh))
	for k := range r.keep {
		all[k] = true
	}
	for k, at := range r.fresh {
		if now.Sub(at) < GracePeriod {
			all[k] = true
		} else {
			delete(r.fresh, k)
		}
	}
	return all
}

// Drop deletes the manifests that are not in keep, and returns their number. If it deleted any, it also removes the
// unreferenced blobs. The caller must have called BeginCollection.
func (r *Registry) Drop(ctx context.Context, keep map[Key]bool) (int, error) {
	dropped, err := r.dropManifests(ctx, keep)
	if err != nil || dropped == 0 {
		return dropped, err
	}
	return dropped, r.sweep(ctx)
}

// Trim is like Drop, but also removes unfinished uploads, and always looks for unreferenced blobs.
// The caller must have called BeginCollection.
func (r *Registry) Trim(ctx context.Context, keep map[Key]bool) (int, error) {
	r.forgetUploads(ctx) // no push is in progress
	n, err := r.dropManifests(ctx, keep)
	if err == nil {
		err = r.sweep(ctx)
	}
	return n, err
}

// HasFresh reports whether any image was within its GracePeriod at the last call of Kept, or was touched since.
func (r *Registry) HasFresh() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.fresh) > 0
}

func (r *Registry) dropManifests(ctx context.Context, keep map[Key]bool) (int, error) {
	repositories, err := r.repositories(ctx)
	if err != nil {
		return 0, err
	}
	dropped := 0
	for _, name := range repositories {
		n, err := r.dropFrom(ctx, name, keep)
		if err != nil {
			return dropped, fmt.Errorf("clean repository %s: %w", name, err)
		}
		dropped += n
	}
	return dropped, nil
}

// sweep removes the blobs that no manifest references.
func (r *Registry) sweep(ctx context.Context) error {
	// A registry that never received an image lacks one of these folders, and MarkAndSweep reports that with an untyped
	// error.
	for _, path := range []string{"/docker/registry/v2/repositories", "/docker/registry/v2/blobs"} {
		if _, err := r.driver.Stat(ctx, path); absent(err) {
			return nil
		}
	}
	if err := storage.MarkAndSweep(ctx, r.driver, r.names, storage.GCOpts{Quiet: true}); err != nil {
		return fmt.Errorf("collect registry garbage: %w", err)
	}
	return nil
}

func (r *Registry) repositories(ctx context.Context) ([]string, error) {
	all, ok := r.names.(distribution.RepositoryEnumerator)
	if !ok {
		return nil, errors.New("the registry cannot list its repositories")
	}
	var names []string
	err := all.Enumerate(ctx, func(name string) error {
		names = append(names, name)
		return nil
	})
	if absent(err) {
		return nil, nil // nothing was ever pushed
	}
	if err != nil {
		return nil, fmt.Errorf("list repositories: %w", err)
	}
	return names, nil
}

func (r *Registry) dropFrom(ctx context.Context, name string, keep map[Key]bool) (int, error) {
	repo, manifests, err := r.manifests(ctx, name)
	if err != nil {
		return 0, err
	}
	all, ok := manifests.(distribution.ManifestEnumerator)
	if !ok {
		return 0, errors.New("the registry cannot list its manifests")
	}
	var gone []digest.Digest
	kept := 0
	err = all.Enumerate(ctx, func(d digest.Digest) error {
		if keep[Key{name, d.String()}] {
			kept++
		} else {
			gone = append(gone, d)
		}
		return nil
	})
	if err != nil && !absent(err) {
		return 0, err
	}
	for _, d := range gone {
		tags, err := repo.Tags(ctx).Lookup(ctx, v1.Descriptor{Digest: d})
		if err != nil && !absent(err) {
			return 0, err
		}
		for _, tag := range tags {
			if err := repo.Tags(ctx).Untag(ctx, tag); err != nil {
				return 0, err
			}
		}
		if err := manifests.Delete(ctx, d); err != nil {
			return 0, err
		}
	}
	if kept == 0 && len(gone) > 0 {
		if err := storage.NewVacuum(ctx, r.driver).RemoveRepository(name); err != nil && !absent(err) {
			return 0, err
		}
	}
	return len(gone), nil
}

func absent(err error) bool {
	var path driver.PathNotFoundError
	var unknown distribution.ErrRepositoryUnknown
	return errors.As(err, &path) || errors.As(err, &unknown)
}
