package registry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/internal/wait"
)

// A SharedLayer is compressed only once for all repositories. Naming its digest is enough to get it, so it must come
// from an image that the engine has verified, never from a user's claim.
type SharedLayer struct {
	DiffID string   // the digest of its tar
	Blobs  []string // the digests of blobs that are known to contain it; the registry may lack them
	Write  Layer    // fails unless it has written that tar
}

// concurrentLayers is the number of an image's layers that are stored at once. Most are small, and wait for the disk.
const concurrentLayers = 4

// AddShared is like Add, but reads only the layers that the registry lacks.
func (r *Registry) AddShared(ctx context.Context, repository string, config []byte, layers []SharedLayer) (string, error) {
	blobs, err := r.contents.shareAll(ctx, layers)
	if err != nil {
		return "", err
	}
	return r.contents.addImage(ctx, repository, config, blobs)
}

// Prepare stores layers for a later AddShared. Until then, a collection may remove them.
func (r *Registry) Prepare(ctx context.Context, layers []SharedLayer) error {
	if err := r.gate.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("wait for the registry: %w", err)
	}
	defer r.gate.Release(1)
	_, err := r.contents.shareAll(ctx, layers)
	return err
}

func (s *contents) shareAll(ctx context.Context, layers []SharedLayer) ([]descriptor, error) {
	blobs := make([]descriptor, len(layers))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(concurrentLayers)
	for i, layer := range layers {
		g.Go(func() (err error) {
			if blobs[i], err = s.share(ctx, layer); err != nil {
				return fmt.Errorf("store layer %.19s: %w", layer.DiffID, err)
			}
			return nil
		})
	}
	return blobs, g.Wait()
}

// share returns the blob of a layer, which it stores if there is none.
func (s *contents) share(ctx context.Context, layer SharedLayer) (descriptor, error) {
	if !digestRE().MatchString(layer.DiffID) {
		return descriptor{}, fmt.Errorf("invalid digest %.80q", layer.DiffID)
	}
	unlock, err := s.lockLayer(ctx, layer.DiffID)
	if err != nil {
		return descriptor{}, err
	}
	defer unlock()
	blob := s.indexed(layer.DiffID)
	if c := (cluster.Content{Digest: blob.Digest}); c.Digest != "" && s.whole(c, blob.SizeBytes) && !s.missing(c) {
		return blob, nil
	}
	blob, found := s.findGzip(layer.Blobs)
	if !found {
		if blob, err = s.addLayer(ctx, layer.Write); err != nil {
			return blob, err
		}
	}
	return blob, s.index(layer.DiffID, blob)
}

// lockLayer waits until nobody else stores a layer.
func (s *contents) lockLayer(ctx context.Context, diffID string) (unlock func(), err error) {
	done := make(chan struct{})
	for {
		other, busy := s.storing.LoadOrStore(diffID, done)
		if !busy {
			return func() { s.storing.Delete(diffID); close(done) }, nil
		}
		if !wait.For(ctx, other.(chan struct{})) {
			return nil, ctx.Err()
		}
	}
}

// findGzip returns the first of the blobs that is stored, intact and compressed with gzip.
func (s *contents) findGzip(digests []string) (descriptor, bool) {
	for _, digest := range digests {
		c := cluster.Content{Digest: digest}
		if !digestRE().MatchString(digest) {
			continue
		}
		f, size, err := s.open(c)
		if err != nil {
			continue
		}
		start := make([]byte, 2)
		if _, err = f.ReadAt(start, 0); err == nil {
			_, err = io.Copy(io.Discard, c.Verified(f, size))
		}
		_ = f.Close() // read-only
		if s.judge(c, err) == nil && string(start) == gzipHeader[:2] {
			return descriptor{MediaType: dockerLayerType, Digest: digest, SizeBytes: size}, true
		}
	}
	return descriptor{}, false
}

func (s *contents) indexFile(diffID string) string {
	return filepath.Join(s.root, indexDir, hexOf(diffID))
}

// indexEntry is the content of a file in indexDir. It repeats the file's name, so that no other data can pass for it.
type indexEntry struct {
	DiffID string     `json:"diff_id"`
	Blob   descriptor `json:"blob"`
}

// index records the blob of a layer. It does not wait for the disk: after a loss, the layer is just compressed again.
func (s *contents) index(diffID string, blob descriptor) error {
	data, err := json.Marshal(indexEntry{diffID, blob})
	if err != nil {
		return err
	}
	return withParents(s.indexFile(diffID), func(path string) error { return os.WriteFile(path, data, 0o600) })
}

// indexed returns the recorded blob of a layer, which may be gone, or the zero value.
func (s *contents) indexed(diffID string) descriptor {
	var e indexEntry
	data, err := os.ReadFile(s.indexFile(diffID))
	if err != nil || json.Unmarshal(data, &e) != nil || e.DiffID != diffID || !digestRE().MatchString(e.Blob.Digest) {
		return descriptor{}
	}
	return e.Blob
}

// sweepIndex forgets the layers whose blobs are not used.
func (s *contents) sweepIndex(used map[string]bool) error {
	entries, err := os.ReadDir(filepath.Join(s.root, indexDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if diffID := digestPrefix + e.Name(); !used[s.indexed(diffID).Digest] {
			err = errors.Join(err, os.RemoveAll(s.indexFile(diffID)))
		}
	}
	return err
}
