package registry

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"

	"paas/cluster"
)

// imageParts holds the settings and the layers of an image.
type imageParts struct {
	settings map[string]any // of its containers
	layers   []cluster.Content
	blobs    []descriptor // of layers
	config   cluster.Content
	// own is the number of layers from the build. One with the assets of earlier builds may follow.
	own int
}

// Equivalent reports whether two images have the same container settings and the same files. It ignores timestamps and
// package managers' logs, which differ in every build, and the assets of earlier builds.
func (r *Registry) Equivalent(ctx context.Context, a, b cluster.Image) (bool, error) {
	s := r.contents
	x, err := s.parts(a.Manifest())
	if err != nil {
		return false, err
	}
	y, err := s.parts(b.Manifest())
	if err != nil {
		return false, err
	}
	if x.own != y.own || !reflect.DeepEqual(x.settings, y.settings) {
		return false, nil
	}
	for i := range x.own {
		if x.layers[i].Digest == y.layers[i].Digest {
			continue
		}
		one, err := s.files(ctx, x.layers[i])
		if err != nil {
			return false, err
		}
		other, err := s.files(ctx, y.layers[i])
		if err != nil || !slices.Equal(one, other) {
			return false, err
		}
	}
	return true, nil
}

// parts reads a manifest. For a manifest list, it reads the platform that the registry has.
func (s *contents) parts(c cluster.Content) (*imageParts, error) {
	type piece struct{ Digest string }
	var m struct {
		Config    piece
		Layers    []descriptor
		Manifests []struct {
			piece
			Platform struct{ OS string }
		}
	}
	data, err := s.read(c)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(data, &m); err != nil {
		return nil, fmt.Errorf("read manifest %s: %w", c, err)
	}
	for _, one := range m.Manifests {
		if one.Platform.OS == "unknown" { // an attestation, not an image
			continue
		}
		p, err := s.parts(cluster.Content{Repository: c.Repository, Kind: cluster.ContentManifest, Digest: one.Digest})
		if !errors.Is(err, fs.ErrNotExist) {
			return p, err
		}
	}
	if m.Config.Digest == "" {
		return nil, fmt.Errorf("read manifest %s: none of the listed images is stored here", c)
	}
	p := &imageParts{blobs: m.Layers, own: len(m.Layers), config: cluster.Content{Repository: c.Repository, Digest: m.Config.Digest}}
	for _, l := range m.Layers {
		p.layers = append(p.layers, cluster.Content{Repository: c.Repository, Digest: l.Digest})
	}
	if p.own > 0 && s.hasAssetLayer(p.config) {
		p.own--
	}
	p.settings, err = s.settings(p.config)
	return p, err
}

// settings reads the container settings from an image's configuration.
func (s *contents) settings(c cluster.Content) (map[string]any, error) {
	data, err := s.read(c)
	if err != nil {
		return nil, err
	}
	var all struct {
		Architecture string
		Config       map[string]any
	}
	if err := json.Unmarshal(data, &all); err != nil {
		return nil, fmt.Errorf("read configuration %s: %w", c, err)
	}
	if all.Config == nil {
		all.Config = map[string]any{}
	}
	for _, own := range []string{"Image", "Hostname"} { // the classic builder's notes about its steps
		delete(all.Config, own)
	}
	all.Config["architecture"] = all.Architecture
	return all.Config, nil
}

// files returns a checksum for each file of a layer, sorted.
func (s *contents) files(ctx context.Context, layer cluster.Content) ([]string, error) {
	f, size, err := s.open(layer)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	z, err := gzip.NewReader(layer.Verified(f, size))
	if err != nil {
		return nil, fmt.Errorf("read layer %s: %w", layer, err)
	}
	sums, err := fileSums(ctx, z)
	if err != nil {
		return nil, fmt.Errorf("read layer %s: %w", layer, err)
	}
	return sums, nil
}

// installLogDirs are the folders in which package managers keep logs and timestamps.
var installLogDirs = [...]string{"var/log/", "var/cache/ldconfig/"}

func fileSums(ctx context.Context, layer io.Reader) ([]string, error) {
	var sums []string
	for t := tar.NewReader(layer); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			slices.Sort(sums)
			return sums, nil
		}
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return nil, err
		}
		name := strings.TrimPrefix(path.Clean("/"+h.Name), "/")
		if slices.ContainsFunc(installLogDirs[:], func(dir string) bool { return strings.HasPrefix(name, dir) }) {
			continue
		}
		maps.DeleteFunc(h.PAXRecords, func(key, _ string) bool { return !strings.HasPrefix(key, "SCHILY.xattr.") }) // the other records hold times, or repeat header fields
		sum := sha256.New()
		_, _ = fmt.Fprintf(sum, "%q %d %o %d:%d %q %d:%d %q\n", name, h.Typeflag, h.Mode, h.Uid, h.Gid, h.Linkname,
			h.Devmajor, h.Devminor, h.PAXRecords) // never fails
		if _, err := io.Copy(sum, t); err != nil {
			return nil, err
		}
		sums = append(sums, string(sum.Sum(nil)))
	}
}
