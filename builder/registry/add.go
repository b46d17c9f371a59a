package registry

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
)

// A Layer writes the uncompressed tar of an image's layer. If it fails, nothing of that is stored.
type Layer func(io.Writer) error

// Add stores an image without the engine, and returns the digest of its manifest. The caller must have called BeginPush.
func (r *Registry) Add(ctx context.Context, repository string, config []byte, layers []Layer) (string, error) {
	var blobs []descriptor
	for _, layer := range layers {
		blob, err := r.contents.addLayer(ctx, layer)
		if err != nil {
			return "", fmt.Errorf("store a layer: %w", err)
		}
		blobs = append(blobs, blob)
	}
	return r.contents.addImage(ctx, repository, config, blobs)
}

// concurrentLinks is the number of links that are written at once, so that they share the wait for the disk.
const concurrentLinks = 16

// addImage makes an image of stored layers, and returns the digest of its manifest.
func (s *contents) addImage(ctx context.Context, repository string, config []byte, layers []descriptor) (string, error) {
	if !validRepository(repository) {
		return "", fmt.Errorf("invalid repository %.80q", repository)
	}
	m := manifest{SchemaVersion: 2, MediaType: dockerManifestType, Layers: layers,
		Config: descriptor{MediaType: dockerConfigType, Digest: digestOf(config), SizeBytes: int64(len(config))}}
	var g errgroup.Group
	g.SetLimit(concurrentLinks)
	g.Go(func() error { return s.put(cluster.Content{Repository: repository, Digest: m.Config.Digest}, config) })
	for _, layer := range layers {
		g.Go(func() error { return s.link(cluster.Content{Repository: repository, Digest: layer.Digest}) })
	}
	data, err := json.MarshalIndent(m, "", "   ")
	if err := errors.Join(err, g.Wait(), ctx.Err()); err != nil {
		return "", err
	}
	image := cluster.Image{Repository: repository, Digest: digestOf(data)}
	return image.Digest, s.put(image.Manifest(), data)
}

// addLayer stores a layer with gzip, which every engine can pull. It is in no repository yet.
func (s *contents) addLayer(ctx context.Context, layer Layer) (descriptor, error) {
	f, err := s.create()
	if err != nil {
		return descriptor{}, err
	}
	defer f.Discard()
	sum := sha256.New()
	if err := compress(ctx, io.MultiWriter(f, sum), layer); err != nil {
		return descriptor{}, err
	}
	blob := descriptor{MediaType: dockerLayerType, Digest: fmt.Sprintf("%s%x", digestPrefix, sum.Sum(nil))}
	if blob.SizeBytes, err = f.Seek(0, io.SeekCurrent); err != nil {
		return descriptor{}, err
	}
	return blob, withParents(s.file(cluster.Content{Digest: blob.Digest}), f.Commit)
}
