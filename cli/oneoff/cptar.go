package oneoff

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"paas/cluster"
	"paas/cluster/format"
)

// packer writes a file or directory as a tar archive.
type packer struct{ copyResult }

func (p *packer) pack(ctx context.Context, source string, w io.Writer) error {
	whole, err := filepath.Abs(source)
	if err != nil {
		return err
	}
	if whole, err = filepath.EvalSymlinks(whole); err != nil { // a link that is named as the source is followed
		return err
	}
	top := filepath.Base(filepath.Clean(source))
	if top == "." || top == ".." || top == "/" {
		top = filepath.Base(whole)
	}
	out := tar.NewWriter(w)
	err = filepath.WalkDir(whole, func(at string, d fs.DirEntry, err error) error {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}
		below, err := filepath.Rel(whole, at)
		if err != nil {
			return err
		}
		return p.entry(out, at, path.Join(top, filepath.ToSlash(below)), d)
	})
	return errors.Join(err, out.Close())
}

// entry adds a file, directory or link, and skips other file types.
func (p *packer) entry(out *tar.Writer, at, name string, d fs.DirEntry) error {
	info, err := d.Info()
	if err != nil {
		return err
	}
	link := ""
	switch {
	case info.Mode()&fs.ModeSymlink != 0:
		if link, err = os.Readlink(at); err != nil {
			return err
		}
	case !info.Mode().IsRegular() && !info.IsDir():
		return nil
	}
	h, err := tar.FileInfoHeader(info, link)
	if err != nil {
		return err
	}
	h.Name, h.Uid, h.Gid, h.Uname, h.Gname = name, 0, 0, "", "" // the replica's user becomes the owner
	if err := out.WriteHeader(h); err != nil || !info.Mode().IsRegular() {
		return err
	}
	f, err := os.Open(at)
	if err != nil {
		return err
	}
	defer f.Close()
	n, err := io.Copy(out, f)
	p.Files, p.Bytes = p.Files+1, p.Bytes+n
	return err
}

// unpacker extracts an archive of one file or directory under another name. The archive is untrusted: nothing is
// written outside target, not even through links.
type unpacker struct {
	copyResult
	target string
	root   *os.Root // target, if it is a directory
}

func (u *unpacker) unpack(r io.Reader) error {
	in := tar.NewReader(r)
	defer func() {
		if u.root != nil {
			_ = u.root.Close() // a directory handle has nothing to flush
		}
	}()
	for {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			_, err = io.Copy(io.Discard, r) // drain the padding, so that the writer meets no closed pipe
			return err
		}
		if err != nil {
			return fmt.Errorf("read from the replica: %w", err)
		}
		_, name, below := strings.Cut(strings.TrimSuffix(h.Name, "/"), "/")
		switch {
		case below && u.root == nil || below && !filepath.IsLocal(name):
			return cluster.Invalid("path", "the copy was aborted").
				Because("the replica sent %q, which is outside the requested path", format.OneLine(h.Name))
		case below:
			err = u.inside(filepath.Clean(name), h, in)
		default:
			err = u.top(h, in)
		}
		if err != nil {
			return fmt.Errorf("write %s: %w", filepath.Join(u.target, name), err)
		}
	}
}

// top extracts the top-level entry: a single file, or the directory that holds the other entries.
func (u *unpacker) top(h *tar.Header, in io.Reader) error {
	switch {
	case u.root != nil:
		return errors.New("the replica sent more than one top-level entry")
	case h.Typeflag == tar.TypeDir:
		if err := os.Mkdir(u.target, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		var err error
		u.root, err = os.OpenRoot(u.target)
		return err
	case h.Typeflag != tar.TypeReg:
		return errors.New("not a regular file or directory")
	}
	f, err := os.OpenFile(u.target, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, modeOf(h))
	if err != nil {
		return err
	}
	return u.fill(f, in)
}

func (u *unpacker) inside(name string, h *tar.Header, in io.Reader) error {
	if h.Typeflag == tar.TypeDir {
		return u.root.MkdirAll(name, 0o755)
	}
	if info, err := u.root.Lstat(name); err == nil && !info.IsDir() {
		if err := u.root.Remove(name); err != nil { // writing through an existing link would change its target
			return err
		}
	}
	switch h.Typeflag {
	case tar.TypeSymlink:
		return u.root.Symlink(h.Linkname, name)
	case tar.TypeLink:
		_, target, _ := strings.Cut(h.Linkname, "/")
		return u.root.Link(filepath.Clean(target), name)
	case tar.TypeReg:
		f, err := u.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, modeOf(h))
		if err != nil {
			return err
		}
		return u.fill(f, in)
	}
	return nil // sockets and devices are skipped
}

func (u *unpacker) fill(f *os.File, in io.Reader) error {
	n, err := io.Copy(f, in)
	u.Files, u.Bytes = u.Files+1, u.Bytes+n
	return errors.Join(err, f.Close())
}

// modeOf returns the mode of an extracted file. Only the executable bit is preserved.
func modeOf(h *tar.Header) fs.FileMode {
	if h.Mode&0o111 != 0 {
		return 0o755
	}
	return 0o644
}
