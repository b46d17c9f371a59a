package registry

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"paas/cluster"
)

const (
	dockerManifestType = "application/vnd.docker.distribution.manifest.v2+json"
	dockerListType     = "application/vnd.docker.distribution.manifest.list.v2+json"
	dockerConfigType   = "application/vnd.docker.container.image.v1+json"
	dockerLayerType    = "application/vnd.docker.image.rootfs.diff.tar.gzip"
	ociManifestType    = "application/vnd.oci.image.manifest.v1+json"
	ociIndexType       = "application/vnd.oci.image.index.v1+json"
)

// manifest describes an image, or lists the images for several platforms.
type manifest struct {
	SchemaVersion int          `json:"schemaVersion"`
	MediaType     string       `json:"mediaType"`
	Config        descriptor   `json:"config"`
	Layers        []descriptor `json:"layers"`
	Manifests     []descriptor `json:"manifests,omitempty"`
}

// descriptor has its fields in Docker's order, so that an image that was once pushed keeps its digest.
type descriptor struct {
	MediaType string `json:"mediaType"`
	SizeBytes int64  `json:"size"`
	Digest    string `json:"digest"`
}

// reference is content that a manifest names.
type reference struct {
	cluster.Content
	sizeBytes int64
}

// parseReferences returns what a manifest of a repository names. All digests in the result are valid.
func parseReferences(repository string, data []byte) ([]reference, error) {
	var m manifest
	if err := json.Unmarshal(data, &m); err != nil {
		return nil, err
	}
	named, kind := m.Manifests, cluster.ContentManifest
	switch mediaType := cluster.ManifestType(data); mediaType {
	case dockerManifestType, ociManifestType:
		named, kind = append([]descriptor{m.Config}, m.Layers...), cluster.ContentBlob
	case dockerListType, ociIndexType:
	default:
		return nil, fmt.Errorf("unsupported media type %.80q", mediaType)
	}
	if m.SchemaVersion != 2 {
		return nil, fmt.Errorf("unsupported schema version %d", m.SchemaVersion)
	}
	if len(m.Manifests) > 0 && len(m.Layers) > 0 { // an engine could follow the references that were not checked
		return nil, errors.New("it is both an image and a list")
	}
	refs := make([]reference, len(named))
	for i, d := range named {
		if !digestRE().MatchString(d.Digest) || d.SizeBytes < 0 {
			return nil, fmt.Errorf("invalid reference to %.80q", d.Digest)
		}
		refs[i] = reference{cluster.Content{Repository: repository, Kind: kind, Digest: d.Digest}, d.SizeBytes}
	}
	return refs, nil
}

// references returns what a stored manifest names, or fs.ErrNotExist if it is missing or was damaged.
func (s *contents) references(c cluster.Content) ([]reference, error) {
	data, err := s.read(c)
	if err != nil {
		return nil, err
	}
	refs, err := parseReferences(c.Repository, data)
	if err != nil {
		return nil, fmt.Errorf("read manifest %s: %w", c, err)
	}
	return refs, nil
}

// put stores small content, and adds it to its repository. A manifest must come after all that it names.
func (s *contents) put(c cluster.Content, data []byte) error {
	err := s.write(c, bytes.NewReader(data), int64(len(data)))
	if err == nil {
		err = s.link(c)
	}
	if err != nil {
		return fmt.Errorf("store %s: %w", c, err)
	}
	return nil
}

// Tagged returns the digest of the manifest that a tag names; "" if there is none.
func (r *Registry) Tagged(_ context.Context, repository, tag string) (string, error) {
	if !validRepository(repository) || !tagRE().MatchString(tag) {
		return "", nil
	}
	digest, err := readLink(r.contents.tagFile(repository, tag))
	if err != nil {
		return "", fmt.Errorf("read tag %s:%s: %w", repository, tag, err)
	}
	return digest, nil
}

// Tag gives a stored image a name in its repository. The caller must have called BeginPush.
func (r *Registry) Tag(image cluster.Image, tag string) error {
	if !valid(image.Manifest()) || !tagRE().MatchString(tag) {
		return fmt.Errorf("invalid tag %.80q of %.300q", tag, image.Manifest())
	}
	return r.contents.writeLink(r.contents.tagFile(image.Repository, tag), image.Digest)
}

// Has reports whether an image's manifest and everything it names is there, by size.
func (r *Registry) Has(ctx context.Context, image cluster.Image) bool {
	return r.complete(ctx, image.Manifest())
}

func (r *Registry) complete(ctx context.Context, c cluster.Content) bool {
	if !valid(c) || ctx.Err() != nil {
		return false
	}
	refs, err := r.contents.references(c)
	return err == nil && r.hasReferences(ctx, refs)
}

// hasReferences reports whether all blobs of an image are stored, or at least one image of a list.
func (r *Registry) hasReferences(ctx context.Context, refs []reference) bool {
	found := false
	for _, ref := range refs {
		if ref.Kind == cluster.ContentManifest {
			found = found || r.complete(ctx, ref.Content)
		} else if found = r.contents.whole(ref.Content, ref.sizeBytes); !found {
			return false
		}
	}
	return found
}
