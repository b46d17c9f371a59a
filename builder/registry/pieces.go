package registry

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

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
			if _, ok := errors.AsType[*cluster.DigestError](err); ok {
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
	refs, err := s.references(c)
	if err != nil {
		return nil, err
	}
	open := func(c cluster.Content) error {
		f, size, err := s.open(c)
		if err == nil {
			files = append(files, openContent{f, c, size})
		}
		return err
	}
	for _, ref := range refs {
		if ref.Kind == cluster.ContentBlob {
			if err := open(ref.Content); err != nil {
				return files, err
			}
			continue
		}
		inner, err := s.openImage(ref.Content)
		files = append(files, inner...)
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // a registry holds only one platform of a list
			return files, err
		}
	}
	return files, open(c)
}

// Put adds a piece to the registry in dir, which must not be running. Pieces must come in the order of Read.
func Put(dir string, p Piece) error {
	if !valid(p.Content) {
		return fmt.Errorf("store image content: invalid digest %.80q", p.Digest)
	}
	s := &contents{root: filepath.Join(dir, "blobs")}
	if p.Body != nil {
		if err := s.write(p.Content, p.Body, p.Size); err != nil {
			return fmt.Errorf("store %s: %w", p.Content, err)
		}
	}
	if !s.whole(p.Content, p.Size) {
		return fmt.Errorf("store %s: its bytes are missing", p.Content)
	}
	return s.link(p.Content)
}
