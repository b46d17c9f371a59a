package registry

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"paas/cluster"
)

// assetStep marks the layer of KeepAssets in the history of an image.
const assetStep = "paas: assets of earlier builds"

// Assets selects the files that an image takes over from its predecessor.
type Assets struct {
	// Dir is absolute, or relative to the image's working directory.
	Dir string
	// Match selects files by their path below Dir.
	Match func(name string) bool
	// SkipBase leaves the layers unread with which both images begin. Set it only if a name implies its content.
	SkipBase bool
	// Now becomes the modification time of newly kept files. Those that were kept before are dropped after MaxAge.
	Now      time.Time
	MaxAge   time.Duration
	MaxBytes int64
}

// KeptAssets is the result of KeepAssets.
type KeptAssets struct {
	Image cluster.Image
	// Files were added, and Omitted exceeded MaxBytes.
	Files, Omitted int
}

// KeepAssets returns image with a further layer for the assets that only previous has, or unchanged if there are none. It
// never replaces a file or follows a link. The caller must have called BeginPush.
func (r *Registry) KeepAssets(ctx context.Context, image, previous cluster.Image, a Assets) (KeptAssets, error) {
	s, kept := r.contents, KeptAssets{Image: image}
	next, err := s.parts(image.Manifest())
	if err != nil {
		return kept, err
	}
	old, err := s.parts(previous.Manifest())
	if err != nil {
		return kept, err
	}
	workDir, _ := next.settings["WorkingDir"].(string)
	if !path.IsAbs(a.Dir) {
		a.Dir = path.Join("/", workDir, a.Dir)
	}
	if a.Dir = path.Clean(a.Dir); !a.SkipBase && below(path.Clean(workDir)+"/", a.Dir) {
		return kept, cluster.Invalid("paas.toml", "%s includes the working directory, so deleted code would return", a.Dir)
	}
	first := 0
	for a.SkipBase && first < min(old.own, next.own) && old.layers[first] == next.layers[first] {
		first++
	}
	has, err := s.tree(ctx, next.layers, first, a.Dir)
	if err != nil {
		return kept, err
	}
	if e, found := has[a.Dir]; !a.SkipBase && (!found || e.Typeflag != tar.TypeDir) {
		return kept, cluster.Invalid("paas.toml", "the image has no directory %s", a.Dir)
	}
	had, err := s.tree(ctx, old.layers, first, a.Dir)
	if err != nil {
		return kept, err
	}
	files, sizeBytes, omitted := a.choose(had, has, old.own)
	kept.Files, kept.Omitted = len(files), omitted
	if len(files) == 0 {
		return kept, nil
	}
	maps.Copy(had, has) // the directories of the new image keep their owners and modes
	kept.Image.SizeBytes += sizeBytes
	kept.Image.Digest, err = s.appendLayer(ctx, next, func(w io.Writer) error { return s.writeAssets(ctx, w, old.layers, files, had) })
	return kept, err
}

// choose prefers the files of the latest builds. own is the number of layers that the previous build has made itself.
func (a Assets) choose(had, has tree, own int) (files tree, sizeBytes int64, omitted int) {
	var names []string
	for name, e := range had {
		if e.Typeflag != tar.TypeReg || !below(name, a.Dir) || !has.hasRoomFor(name) || !has.hasRoomFor(uncompressed(name)) ||
			!a.Match(name[len(a.Dir)+1:]) {
			continue
		}
		if e.layer < own {
			e.ModTime = a.Now.Truncate(time.Second)
		}
		if a.Now.Sub(e.ModTime) < a.MaxAge {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(x, y string) int { return cmp.Or(had[y].ModTime.Compare(had[x].ModTime), cmp.Compare(x, y)) })
	files = tree{}
	for _, name := range names {
		if e := had[name]; e.Size <= a.MaxBytes-sizeBytes {
			files[name], sizeBytes = e, sizeBytes+e.Size
		} else if e.layer < own {
			omitted++
		}
	}
	return files, sizeBytes, omitted
}

// uncompressed returns the file in whose place a server may send name.
func uncompressed(name string) string {
	return strings.TrimSuffix(strings.TrimSuffix(name, ".gz"), ".br")
}

// writeAssets writes a layer with files, whose content is in layers, and with their parents in dirs.
func (s *contents) writeAssets(ctx context.Context, w io.Writer, layers []cluster.Content, files, dirs tree) error {
	out, parents, used := tar.NewWriter(w), tree{}, map[int]bool{}
	for name, e := range files {
		used[e.layer] = true
		for dir := path.Dir(name); dir != "/"; dir = path.Dir(dir) {
			if d, found := dirs[dir]; found && d.Typeflag == tar.TypeDir {
				parents[dir] = d
			}
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(parents)) {
		if err := out.WriteHeader(parents[dir].Header); err != nil {
			return err
		}
	}
	for _, i := range slices.Sorted(maps.Keys(used)) {
		err := s.walk(ctx, layers[i], func(name string, _ *tar.Header, content io.Reader) (err error) {
			if e, wanted := files[name]; wanted && e.layer == i {
				delete(files, name)
				if err = out.WriteHeader(e.Header); err == nil {
					_, err = io.Copy(out, content)
				}
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return out.Close()
}

// appendLayer stores an image with a further layer, and returns its digest.
func (s *contents) appendLayer(ctx context.Context, image *imageParts, layer Layer) (string, error) {
	data, err := s.read(image.config)
	if err != nil {
		return "", err
	}
	var config map[string]any
	if err := json.Unmarshal(data, &config); err != nil {
		return "", fmt.Errorf("read configuration %s: %w", image.config, err)
	}
	rootFS, _ := config["rootfs"].(map[string]any)
	diffIDs, ok := rootFS["diff_ids"].([]any)
	if !ok {
		return "", fmt.Errorf("read configuration %s: it lists no layers", image.config)
	}
	sum := sha256.New()
	blob, err := s.addLayer(ctx, func(w io.Writer) error { return layer(io.MultiWriter(w, sum)) })
	if err != nil {
		return "", fmt.Errorf("store a layer: %w", err)
	}
	history, _ := config["history"].([]any)
	rootFS["diff_ids"] = append(diffIDs, fmt.Sprintf("%s%x", digestPrefix, sum.Sum(nil)))
	config["history"] = append(history, map[string]any{"created": config["created"], "created_by": assetStep})
	if data, err = json.Marshal(config); err != nil {
		return "", err
	}
	blobs := append(slices.Clone(image.blobs), blob)
	for i := range blobs {
		blobs[i].MediaType = dockerLayerType // OCI has another name for the same format
	}
	return s.addImage(ctx, image.config.Repository, data, blobs)
}

// hasAssetLayer reports whether KeepAssets has added the last layer of the image with a configuration.
func (s *contents) hasAssetLayer(config cluster.Content) bool {
	var c struct {
		History []struct {
			CreatedBy string `json:"created_by"`
		}
	}
	data, err := s.read(config)
	return err == nil && json.Unmarshal(data, &c) == nil && len(c.History) > 0 && c.History[len(c.History)-1].CreatedBy == assetStep
}
