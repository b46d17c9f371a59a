package snapshot

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// entry is a directory, a regular file or a symbolic link. It can be read only while walk visits it.
type entry struct {
	name   string // relative to the volume
	parent int    // the descriptor of its directory
	stat   unix.Stat_t
}

// walker visits a directory that may change meanwhile. It follows no links.
type walker struct {
	visit func(*entry) error
	// unreadable returns the error for an entry that cannot be read, or nil to skip that.
	unreadable func(name string, err error) error
}

// walk visits dir and everything below it, sorted by name.
func (w walker) walk(dir string) error {
	root, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return w.walkFrom(&entry{name: ".", parent: int(root.Fd())})
}

func (w walker) walkFrom(e *entry) error {
	err := uninterrupted(func() error { return unix.Fstatat(e.parent, path.Base(e.name), &e.stat, unix.AT_SYMLINK_NOFOLLOW) })
	switch {
	case err != nil:
		return w.unreadable(e.name, err)
	case e.is(unix.S_IFREG), e.is(unix.S_IFLNK):
		return w.visit(e)
	case !e.is(unix.S_IFDIR):
		return nil
	}
	if err := w.visit(e); err != nil {
		return err
	}
	fd, err := e.open()
	if err != nil {
		return w.unreadable(e.name, err)
	}
	dir := os.NewFile(uintptr(fd), e.name)
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	if err != nil {
		return w.unreadable(e.name, err)
	}
	slices.Sort(names)
	child := &entry{parent: int(fd)}
	for _, name := range names {
		child.name = path.Join(e.name, name)
		if err := w.walkFrom(child); err != nil {
			return err
		}
	}
	return nil
}

func readError(name string, err error) error { return fmt.Errorf("read %q: %w", name, err) }

func (e *entry) is(kind uint32) bool { return e.stat.Mode&unix.S_IFMT == kind }

// changedAfter reports whether the entry or its metadata changed after a time.
func (e *entry) changedAfter(t time.Time) bool { return time.Unix(e.stat.Ctim.Unix()).After(t) }

// open opens a file or a directory.
func (e *entry) open() (descriptor, error) {
	fd, err := openAt(e.parent, path.Base(e.name), unix.O_RDONLY|unix.O_NONBLOCK|unix.O_NOCTTY) // a pipe may have taken its place
	if err != nil {
		return 0, err
	}
	var opened unix.Stat_t
	if unix.Fstat(int(fd), &opened) != nil || opened.Ino != e.stat.Ino || !e.is(opened.Mode&unix.S_IFMT) {
		return 0, errors.Join(errors.New("it was replaced"), fd.Close())
	}
	return fd, nil
}

// header describes the entry. linked has the first names of the files that have several, by their inodes.
func (e *entry) header(linked map[uint64]string) (*tar.Header, error) {
	h := &tar.Header{Name: e.name, Mode: int64(e.stat.Mode & 0o7777), Uid: int(e.stat.Uid), Gid: int(e.stat.Gid),
		ModTime: time.Unix(e.stat.Mtim.Unix()), Format: tar.FormatPAX}
	switch {
	case e.is(unix.S_IFDIR):
		h.Typeflag = tar.TypeDir
	case e.is(unix.S_IFLNK):
		target := make([]byte, unix.PathMax)
		n, err := unix.Readlinkat(e.parent, path.Base(e.name), target)
		if err != nil {
			return nil, err
		}
		h.Typeflag, h.Linkname = tar.TypeSymlink, string(target[:n])
	case e.stat.Nlink > 1 && linked[e.stat.Ino] != "":
		h.Typeflag, h.Linkname = tar.TypeLink, linked[e.stat.Ino]
	default:
		h.Typeflag, h.Size = tar.TypeReg, e.stat.Size
	}
	return h, nil
}

// settle writes a directory's file system to disk. It returns the time after which a file may change again without getting a
// newer change time: some file systems count whole seconds, and a write to a mapped page counts only if the page was clean.
func settle(dir string) (settled time.Time, err error) {
	return time.Now().Add(-time.Second), syncAll(dir)
}

func syncAll(dir string) error {
	opened, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(opened.Fd())), opened.Close())
}

// padded reads size bytes of a file. One that shrinks meanwhile gets another change time, and is read again.
func padded(file io.Reader, size int64) io.Reader {
	return io.LimitReader(io.MultiReader(file, zeros{}), size)
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}
