package imagearchive

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
	"paas/cluster/format"
)

// maxImages limits the manifests that are read, because lists can name each other. maxLayers is Docker's limit.
const (
	maxImages = 200
	maxLayers = 127
)

// Image is one platform of an image in an archive.
type Image struct {
	// ID is "sha256:" and the digest of Document, the JSON of Config.
	ID       string
	Document []byte
	Config   Config
	// Names are its tags, and Lists the digests of the manifests that lead to it. containerd's store uses those as IDs.
	Names, Lists []string
	// Layers are tars, which may be compressed. They belong to Config.RootFS.DiffIDs.
	Layers []Section
}

// Config has the fields of an image's configuration that paas reads.
type Config struct {
	Architecture, OS string
	Config           struct {
		Cmd, Entrypoint       []string
		ExposedPorts, Volumes map[string]struct{}
		Healthcheck           struct{ Test []string }
	}
	RootFS struct {
		DiffIDs []string `json:"diff_ids"`
	}
}

// Title names the image for users.
func (i *Image) Title() string {
	if len(i.Names) > 0 {
		return format.Excerpt(i.Names[0], 200)
	}
	return ShortID(i.ID)
}

// ShortID returns an image ID as Docker prints it.
func ShortID(id string) string { return fmt.Sprintf("%.12s", strings.TrimPrefix(id, "sha256:")) }

// Images are those of an archive.
type Images []*Image

// descriptor is an entry of an OCI index or manifest.
type descriptor struct {
	Digest      string
	Annotations map[string]string
}

func blobName(digest string) string { return "blobs/" + strings.Replace(digest, ":", "/", 1) }

// collector gathers the images of both layouts. Since Docker 25, an archive has both.
type collector struct {
	entries
	found Images
	read  int // manifests
}

func (all entries) images() (Images, error) {
	c := &collector{entries: all}
	legacy, hasLegacy := all.find("manifest.json")
	index, hasIndex := all.find("index.json")
	if !hasLegacy && !hasIndex {
		return nil, Refused("it has neither manifest.json nor index.json; the output of docker export is not an image")
	}
	var listed []struct {
		Config           string
		RepoTags, Layers []string
	}
	if hasLegacy && (json.Unmarshal(legacy.document, &listed) != nil || len(listed) > maxImages) {
		return nil, Refused("its manifest.json is not valid, or lists more than %d images", maxImages)
	}
	var missing error
	for _, m := range listed {
		incomplete := c.add(m.Config, m.Layers, m.RepoTags, nil)
		missing = cmp.Or(missing, incomplete)
	}
	if missing != nil && !hasIndex {
		return nil, missing
	}
	if hasIndex {
		incomplete := c.addManifest(index.document, nil, nil)
		missing = cmp.Or(missing, incomplete)
	}
	switch {
	case c.read > maxImages:
		return nil, Refused("it has more than %d manifests", maxImages)
	case len(c.found) == 0:
		return nil, cmp.Or[error](missing, Refused("it has no image"))
	}
	return c.found, nil // an index may list platforms that were not saved
}

// addManifest adds the images of an OCI index or manifest, and returns the error of the first that is incomplete.
func (c *collector) addManifest(document []byte, names, lists []string) (first error) {
	var m struct {
		Manifests, Layers []descriptor
		Config            descriptor
	}
	c.read++
	if c.read > maxImages || json.Unmarshal(document, &m) != nil {
		return Refused("one of its manifests is missing or not valid")
	}
	for _, d := range m.Manifests {
		inner := names
		if name := cmp.Or(d.Annotations["io.containerd.image.name"], d.Annotations["org.opencontainers.image.ref.name"]); name != "" {
			inner = []string{name}
		}
		if e, saved := c.find(blobName(d.Digest)); saved {
			incomplete := c.addManifest(e.document, inner, append(slices.Clone(lists), d.Digest))
			first = cmp.Or(first, incomplete)
		}
	}
	if m.Config.Digest == "" {
		return first
	}
	var layers []string
	for _, d := range m.Layers {
		layers = append(layers, blobName(d.Digest))
	}
	return c.add(blobName(m.Config.Digest), layers, names, lists)
}

// add adds an image whose files have these names.
func (c *collector) add(config string, layers, names, lists []string) error {
	e, _ := c.find(config)
	image := &Image{ID: fmt.Sprintf("sha256:%x", sha256.Sum256(e.document)), Document: e.document}
	if i := slices.IndexFunc(c.found, func(other *Image) bool { return other.ID == image.ID }); i >= 0 {
		c.found[i].addNames(names, lists)
		return nil
	}
	if json.Unmarshal(e.document, &image.Config) != nil {
		return Refused("the configuration %s is missing or not valid", cluster.Quote(config))
	}
	if image.Config.OS == "unknown" { // an attestation
		return nil
	}
	if len(layers) != len(image.Config.RootFS.DiffIDs) || len(layers) == 0 || len(layers) > maxLayers {
		return Refused("an image has no layers, more than %d, or others than its configuration lists", maxLayers)
	}
	for _, name := range layers {
		layer, ok := c.find(name)
		if !ok {
			return Refused("the layer %s is missing", cluster.Quote(name))
		}
		image.Layers = append(image.Layers, layer.Section)
	}
	image.addNames(names, lists)
	c.found = append(c.found, image)
	return nil
}

func (i *Image) addNames(names, lists []string) {
	for _, name := range names[:min(len(names), maxImages)] {
		if name = familiar(name); !slices.Contains(i.Names, name) {
			i.Names = append(i.Names, name)
		}
	}
	i.Lists = append(i.Lists, lists...)
}

// familiar returns a name as docker images prints it.
func familiar(name string) string {
	if rest, ok := strings.CutPrefix(name, "docker.io/"); ok {
		return strings.TrimPrefix(rest, "library/")
	}
	return name
}

// is reports whether a tag, or at least 12 digits of an ID, names i.
func (i *Image) is(name string) bool {
	digits := strings.TrimPrefix(name, "sha256:")
	hasID := func(id string) bool { return len(digits) >= 12 && strings.HasPrefix(id, "sha256:"+digits) }
	return slices.Contains(i.Names, familiar(name)) || slices.Contains(i.Names, familiar(name)+":latest") ||
		hasID(i.ID) || slices.ContainsFunc(i.Lists, hasID)
}

// sameAs reports whether two images are platforms of one.
func (i *Image) sameAs(other *Image) bool {
	return i == other || slices.ContainsFunc(i.Lists, func(list string) bool { return slices.Contains(other.Lists, list) })
}

// Choose returns the platforms of the image with a tag or an ID. With "", the archive must have only one image.
func (all Images) Choose(name string) (Images, error) {
	chosen := slices.DeleteFunc(slices.Clone(all), func(i *Image) bool { return name != "" && !i.is(name) })
	var titles []string
	for _, i := range all {
		if !slices.Contains(titles, i.Title()) && len(titles) < 10 {
			titles = append(titles, i.Title())
		}
	}
	const hint = "save only one image, or choose one with --image NAME; in a Compose file, use the key image"
	switch {
	case len(chosen) == 0:
		return nil, Refused("it has no image %s, only %s", cluster.Quote(name), strings.Join(titles, ", ")).WithHint(hint)
	case slices.ContainsFunc(chosen, func(i *Image) bool { return !i.sameAs(chosen[0]) }):
		return nil, Refused("it has several images: %s", strings.Join(titles, ", ")).WithHint(hint)
	}
	return chosen, nil
}

// Platform returns the image's platform, such as "linux/arm64".
func (i *Image) Platform() string { return format.Excerpt(i.Config.OS+"/"+i.Config.Architecture, 40) }

// IDs returns the ID of the first image of each platform.
func (all Images) IDs() map[string]string {
	ids := map[string]string{}
	for _, i := range slices.Backward(all) {
		ids[i.Platform()] = i.ID
	}
	return ids
}

// Runnable returns the ID for the first of archs that a result of IDs has. archs must not be empty.
func Runnable(ids map[string]string, archs []string) (string, error) {
	for _, arch := range archs {
		if id := ids["linux/"+arch]; id != "" {
			return id, nil
		}
	}
	has := strings.Join(slices.Sorted(maps.Keys(ids)), ", ")
	return "", Refused("its image is for %s, and the nodes need linux/%s", format.Excerpt(has, 200), strings.Join(archs, " or linux/")).
		WithHint("build it for the nodes: docker build --platform linux/" + archs[0])
}
