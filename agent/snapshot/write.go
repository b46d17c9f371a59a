package snapshot

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const removedRecord = "PAAS.removed"

// stamp differs after any change of a file. The zero value matches no file.
type stamp struct {
	inode   uint64
	size    int64
	changed syscall.Timespec
}

// pass is one walk through the directory.
type pass struct {
	root *os.Root
	tar  *tar.Writer
	// settled is the time after which a file may change again without getting a newer stamp.
	settled time.Time
	before  map[string]stamp // of the first pass; nil during that
	seen    map[string]stamp
	linked  map[uint64]string // first names of files that have several
}

// Write writes the snapshot of a directory. frozen must call rest while nothing changes the directory.
func Write(to io.Writer, dir string, frozen func(rest func() error) error) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	p := &pass{root: root, tar: tar.NewWriter(to), settled: time.Now().Add(-time.Second), seen: map[string]stamp{},
		linked: map[uint64]string{}}
	// A write to a mapped page stamps its file only if the page was clean.
	if err := errors.Join(syncAll(root), p.add(".")); err != nil {
		return err
	}
	p.before, p.seen, p.linked = p.seen, map[string]stamp{}, map[uint64]string{}
	if err := frozen(func() error { return errors.Join(p.add("."), p.addRemoved()) }); err != nil {
		return err
	}
	return p.tar.Close()
}

func syncAll(root *os.Root) error {
	dir, err := root.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(dir.Fd())), dir.Close())
}

// unreadable defers a failure to the second pass, where it is an error.
func (p *pass) unreadable(name string, err error) error {
	if p.before != nil {
		return fmt.Errorf("read %q: %w", name, err)
	}
	p.seen[name] = stamp{}
	return nil
}

// add writes the changed entries at and below name.
func (p *pass) add(name string) error {
	info, err := p.root.Lstat(name)
	if err != nil {
		return p.unreadable(name, err)
	}
	if info.Mode().Type()&^(fs.ModeDir|fs.ModeSymlink) != 0 {
		return nil
	}
	stat := info.Sys().(*syscall.Stat_t)
	now := stamp{stat.Ino, stat.Size, stat.Ctim}
	if p.seen[name] = now; time.Unix(stat.Ctim.Unix()).After(p.settled) {
		p.seen[name] = stamp{}
	}
	h := &tar.Header{Name: name, Mode: int64(stat.Mode & 0o7777), Uid: int(stat.Uid), Gid: int(stat.Gid),
		ModTime: info.ModTime(), Format: tar.FormatPAX}
	switch {
	case info.IsDir():
		return p.addFolder(h, now)
	case p.before[name] == now:
		return nil
	case !info.Mode().IsRegular():
		if h.Linkname, err = p.root.Readlink(name); err != nil {
			return p.unreadable(name, err)
		}
		h.Typeflag = tar.TypeSymlink
	case stat.Nlink > 1 && p.linked[stat.Ino] != "":
		h.Typeflag, h.Linkname = tar.TypeLink, p.linked[stat.Ino]
	default:
		return p.addFile(h, info)
	}
	return p.tar.WriteHeader(h)
}

func (p *pass) addFolder(h *tar.Header, now stamp) error {
	if h.Typeflag = tar.TypeDir; p.before[h.Name] != now {
		if err := p.tar.WriteHeader(h); err != nil {
			return err
		}
	}
	dir, err := p.root.OpenFile(h.Name, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return p.unreadable(h.Name, err)
	}
	names, err := dir.Readdirnames(-1)
	if err := errors.Join(err, dir.Close()); err != nil {
		return p.unreadable(h.Name, err)
	}
	for _, name := range names {
		if err := p.add(path.Join(h.Name, name)); err != nil {
			return err
		}
	}
	return nil
}

// addRemoved writes deletion entries for files that are gone from directories that still exist.
func (p *pass) addRemoved() error {
	for _, name := range slices.Sorted(maps.Keys(p.before)) {
		_, there := p.seen[name]
		if _, parentThere := p.seen[path.Dir(name)]; there || !parentThere {
			continue
		}
		if parent, err := p.root.Lstat(path.Dir(name)); err == nil && parent.IsDir() {
			h := &tar.Header{Name: name, Typeflag: tar.TypeReg, PAXRecords: map[string]string{removedRecord: "1"}}
			if err := p.tar.WriteHeader(h); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *pass) addFile(h *tar.Header, info fs.FileInfo) error {
	file, err := p.root.OpenFile(h.Name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a pipe may have taken its place
	if err != nil {
		return p.unreadable(h.Name, err)
	}
	defer file.Close()
	if opened, err := file.Stat(); err != nil || !opened.Mode().IsRegular() || !os.SameFile(info, opened) {
		return p.unreadable(h.Name, errors.New("it was replaced"))
	}
	h.Typeflag, h.Size = tar.TypeReg, info.Size()
	if err := p.tar.WriteHeader(h); err != nil {
		return err
	}
	if stat := info.Sys().(*syscall.Stat_t); stat.Nlink > 1 {
		p.linked[stat.Ino] = h.Name
	}
	_, err = io.CopyN(p.tar, io.MultiReader(file, zeros{}), h.Size) // a file that shrinks has another stamp
	return err
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}
