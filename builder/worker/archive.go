package worker

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/klauspost/compress/gzip"

	"paas/builder/source"
	"paas/cluster"
	"paas/cluster/format"
)

// The limits of an Archive exceed those of an upload, because a tree also has submodules and files of Git LFS.
const (
	maxArchiveBytes = 8 << 30
	maxArchiveFiles = 1 << 20
)

// An Archive is a file with a complete source tree, regardless of its ignore files.
type Archive struct {
	Path string
	// Digest covers the names, modes and contents of the files, but not their times.
	Digest []byte
}

// Pack writes the tree in dir to a new file in tempDir, which the caller must remove.
func Pack(ctx context.Context, dir, tempDir string) (Archive, error) {
	file, err := os.CreateTemp(tempDir, "archive-")
	if err != nil {
		return Archive{}, fmt.Errorf("pack the source: %w", err)
	}
	zipped, _ := gzip.NewWriterLevel(file, gzip.BestSpeed) // the level is valid
	digest := sha256.New()
	p := &packer{dir: dir, out: tar.NewWriter(zipped), digest: digest}
	err = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err := cmp.Or(err, context.Cause(ctx)); err != nil || path == dir {
			return err
		}
		return p.add(path, info)
	})
	closeErr := errors.Join(p.out.Close(), zipped.Close(), file.Close())
	if err = cmp.Or(err, closeErr); err == nil {
		return Archive{Path: file.Name(), Digest: digest.Sum(nil)}, nil
	}
	if source.OutOfSpace(err) {
		err = source.DiskFull("cannot pack the source", err)
	}
	return Archive{}, errors.Join(fmt.Errorf("pack the source: %w", err), os.Remove(file.Name()))
}

// Unpack writes the tree of an Archive into dir.
func Unpack(ctx context.Context, r io.Reader, dir string) error {
	return source.Unpack(ctx, r, dir, source.Limits{UnpackedBytes: maxArchiveBytes, Files: maxArchiveFiles})
}

type packer struct {
	dir    string
	out    *tar.Writer
	digest io.Writer
	bytes  int64
}

func (p *packer) add(path string, info fs.FileInfo) (err error) {
	h := &tar.Header{Typeflag: tar.TypeDir, Mode: int64(info.Mode() & 0o100), ModTime: info.ModTime()}
	if h.Name, err = filepath.Rel(p.dir, path); err != nil {
		return err
	}
	if info.Mode().IsRegular() {
		h.Typeflag, h.Size = tar.TypeReg, info.Size()
	} else if !info.IsDir() {
		h.Typeflag = tar.TypeSymlink
		if h.Linkname, err = os.Readlink(path); err != nil {
			return err
		}
	}
	if p.bytes += h.Size; p.bytes > maxArchiveBytes { // each hard link counts
		return cluster.Invalid("archive", "the source is larger than %s", format.Bytes(maxArchiveBytes)).
			WithHint("remove the files that the build does not need")
	}
	_, _ = fmt.Fprintf(p.digest, "%q %c %o %d %q\n", h.Name, h.Typeflag, h.Mode, h.Size, h.Linkname) // hashes never fail
	if err := p.out.WriteHeader(h); err != nil || h.Typeflag != tar.TypeReg {
		return err
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(io.MultiWriter(p.out, p.digest), file)
	return err
}
