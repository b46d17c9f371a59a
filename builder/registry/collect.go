package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"time"

	"paas/cluster"
	"paas/internal/wait"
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
	r.forgetUploads() // no push is in progress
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
	repositories, err := r.contents.repositories()
	if err != nil {
		return 0, err
	}
	dropped := 0
	for _, name := range repositories {
		n, err := r.contents.dropFrom(name, keep)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return dropped, fmt.Errorf("clean repository %s: %w", name, err)
		}
		dropped += n
	}
	return dropped, nil
}

// dropFrom deletes the manifests of a repository that are not kept, with their tags, and returns their number.
func (s *contents) dropFrom(name string, keep map[Key]bool) (int, error) {
	all, err := digestsIn(s.inRepository(name, revisionsDir))
	if err != nil {
		return 0, err
	}
	kept := map[string]bool{}
	for _, digest := range all {
		if keep[Key{name, digest}] {
			if err := s.mark(cluster.Image{Repository: name, Digest: digest}.Manifest(), kept); err != nil {
				return 0, err
			}
		}
	}
	if len(kept) == 0 {
		return len(all), s.removeRepository(name)
	}
	tags, err := subfolders(s.inRepository(name, tagsDir))
	if err != nil {
		return 0, err
	}
	for _, tag := range tags {
		digest, err := readLink(s.tagFile(name, tag))
		if err == nil && !kept[digest] {
			err = os.RemoveAll(s.inRepository(name, tagsDir, tag))
		}
		if err != nil {
			return 0, err
		}
	}
	return removeUnmarked(s.inRepository(name, revisionsDir), kept)
}

func (s *contents) removeRepository(name string) error {
	for _, dir := range []string{"_manifests", "_layers", uploadsDir} {
		if err := os.RemoveAll(s.inRepository(name, dir)); err != nil {
			return err
		}
	}
	_ = os.Remove(s.inRepository(name)) // it stays if it contains another repository
	return nil
}

// mark adds the digests of a manifest and of all that it names to marked. A manifest that was damaged stands for all
// blobs of its repository, until it has been copied again.
func (s *contents) mark(c cluster.Content, marked map[string]bool) error {
	marked[c.Digest] = true
	refs, err := s.references(c)
	if errors.Is(err, fs.ErrNotExist) {
		if !s.linked(c) { // another platform of a list
			return nil
		}
		blobs, err := digestsIn(s.inRepository(c.Repository, layersDir))
		for _, digest := range blobs {
			marked[digest] = true
		}
		return err
	}
	for _, ref := range refs {
		if ref.Kind == cluster.ContentBlob {
			marked[ref.Digest] = true
		} else if err := s.mark(ref.Content, marked); err != nil {
			return err
		}
	}
	return err
}

// sweep removes the blobs that no manifest references.
func (r *Registry) sweep(ctx context.Context) error {
	s := r.contents
	names, err := s.repositories()
	if err != nil {
		return err
	}
	used := map[string]bool{}
	for _, name := range names {
		own, err := s.sweepLinks(name)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return fmt.Errorf("clean repository %s: %w", name, err)
		}
		maps.Copy(used, own)
	}
	groups, err := subfolders(filepath.Join(s.root, blobsDir))
	for _, group := range groups {
		_, failed := removeUnmarked(filepath.Join(s.root, blobsDir, group), used)
		err = cmp.Or(err, failed)
	}
	sweepErr := s.sweepIndex(used)
	if err = cmp.Or(err, sweepErr); err != nil {
		return fmt.Errorf("collect registry garbage: %w", err)
	}
	return nil
}

// sweepLinks returns the digests that a repository uses, and removes its links to other blobs.
func (s *contents) sweepLinks(name string) (map[string]bool, error) {
	manifests, err := digestsIn(s.inRepository(name, revisionsDir))
	if err != nil {
		return nil, err
	}
	used := map[string]bool{}
	for _, digest := range manifests {
		if err := s.mark(cluster.Image{Repository: name, Digest: digest}.Manifest(), used); err != nil {
			return nil, err
		}
	}
	_, err = removeUnmarked(s.inRepository(name, layersDir), used)
	return used, err
}

// removeUnmarked removes the folders in dir that are named after an unmarked digest, and returns their number.
func removeUnmarked(dir string, marked map[string]bool) (removed int, err error) {
	digests, err := digestsIn(dir)
	for _, digest := range digests {
		if !marked[digest] {
			if err := os.RemoveAll(filepath.Join(dir, hexOf(digest))); err != nil {
				return removed, err
			}
			removed++
		}
	}
	return removed, err
}
