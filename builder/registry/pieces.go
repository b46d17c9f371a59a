package registry

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/distribution/distribution/v3"

	"paas/atomicfile"
	"paas/cluster"
)

// Piece is a blob or a manifest of an image that is being exported or imported.
type Piece struct {
	cluster.Content
	Size int64 // bytes
	// Body is verified only once it returns io.EOF. It is nil if the registry already has the bytes from another image.
	Body io.Reader
}

// Read calls take for each piece of an image, the manifest last. It first copies missing pieces from other servers, and
// returns an error of KindNotFound if none of them has the image.
func (r *Registry) Read(ctx context.Context, image cluster.Image, take func(Piece) error) error {
	if err := r.Ensure(ctx, image); err != nil {
		return err
	}
	s := r.contents
	files, err := s.openImage(image.Manifest()) // open files outlive a collection
	defer func() {
		for _, f := range files {
			_ = f.Close() // read-only
		}
	}()
	if err != nil {
		return fmt.Errorf("read image %s@%s: %w", image.Repository, image.Digest, err)
	}
	for _, f := range files {
		if err := take(Piece{f.content, f.size, f.content.Verified(f, f.size)}); err != nil {
			var wrong *cluster.DigestError
			if errors.As(err, &wrong) {
				return s.judge(f.content, err)
			}
			return err
		}
	}
	return nil
}

type openContent struct {
	*os.File
	content cluster.Content
	size    int64
}

// openImage opens the contents that a manifest references, and then the manifest. The caller closes the returned files,
// even after an error.
func (s *contents) openImage(c cluster.Content) (files []openContent, err error) {
	data, err := s.read(c)
	if err != nil {
		return nil, err
	}
	m, _, err := distribution.UnmarshalManifest(cluster.ManifestType(data), data)
	if err != nil {
		return nil, fmt.Errorf("read manifest %s: %w", c, err)
	}
	open := func(c cluster.Content) error {
		f, size, err := s.open(c)
		if err == nil {
			files = append(files, openContent{f, c, size})
		}
		return err
	}
	for _, ref := range m.References() {
		part := cluster.Content{Repository: c.Repository, Digest: ref.Digest.String()}
		if !isManifest(ref) {
			if err := open(part); err != nil {
				return files, err
			}
			continue
		}
		part.Kind = cluster.ContentManifest
		inner, err := s.openImage(part)
		files = append(files, inner...)
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // a registry holds only one platform of a list
			return files, err
		}
	}
	return files, open(c)
}

// Put adds a piece to the registry in dir, which must not be running. Pieces must come in the order of Read.
func Put(dir string, p Piece) error {
	if _, ok := cluster.ParseContent(p.Path()); !ok {
		return fmt.Errorf("store image content: invalid digest %.80q", p.Digest)
	}
	s := &contents{root: filepath.Join(dir, "blobs")}
	if p.Body != nil {
		if err := writeContent(s.file(p.Content), p.Verified(p.Body, p.Size)); err != nil {
			return fmt.Errorf("store %s: %w", p.Content, err)
		}
	}
	if !s.whole(p.Content, p.Size) {
		return fmt.Errorf("store %s: its bytes are missing", p.Content)
	}
	link := layerPath(p.Content)
	if p.Kind == cluster.ContentManifest {
		link = revisionPath(p.Content)
	}
	link = filepath.Join(s.root, link)
	if err := os.MkdirAll(filepath.Dir(link), 0o700); err != nil {
		return fmt.Errorf("store %s: %w", p.Content, err)
	}
	return atomicfile.Write(link, []byte(p.Digest), 0o600)
}

// writeContent copies r to a file and syncs it.
func writeContent(file string, r io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
