package snapshot

import (
	"archive/tar"
	"errors"
	"io"
	"maps"
	"path"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

const (
	removedRecord = "PAAS.removed"
	copyBytes     = 128 << 10
)

// stamp differs after any change of a file. The zero value matches no file.
type stamp struct {
	inode   uint64
	size    int64
	changed unix.Timespec
}

// pass is one walk through the directory.
type pass struct {
	tar     *tar.Writer
	buffer  []byte
	settled time.Time        // see settle
	before  map[string]stamp // of the first pass; nil during that
	seen    map[string]stamp
	folders map[string]bool
	linked  map[uint64]string // first names of files that have several
}

// Write writes the snapshot of a directory. frozen must call rest while nothing changes the directory.
func Write(to io.Writer, dir string, frozen func(rest func() error) error) error {
	settled, err := settle(dir)
	if err != nil {
		return err
	}
	p := &pass{tar: tar.NewWriter(to), buffer: make([]byte, copyBytes), settled: settled}
	if err := p.walk(dir); err != nil {
		return err
	}
	if err := frozen(func() error { return errors.Join(p.walk(dir), p.addRemoved()) }); err != nil {
		return err
	}
	return p.tar.Close()
}

func (p *pass) walk(dir string) error {
	p.before, p.seen, p.folders, p.linked = p.seen, map[string]stamp{}, map[string]bool{}, map[uint64]string{}
	return walker{p.add, p.unreadable}.walk(dir)
}

// unreadable defers a failure to the second pass, where it is an error.
func (p *pass) unreadable(name string, err error) error {
	if p.before != nil {
		return readError(name, err)
	}
	p.seen[name] = stamp{}
	return nil
}

// add writes an entry if it has changed.
func (p *pass) add(e *entry) error {
	now := stamp{e.stat.Ino, e.stat.Size, e.stat.Ctim}
	p.seen[e.name] = now
	if e.changedAfter(p.settled) {
		p.seen[e.name] = stamp{}
	}
	if e.is(unix.S_IFDIR) {
		p.folders[e.name] = true
	}
	if p.before[e.name] == now {
		return nil
	}
	h, err := e.header(p.linked)
	if err != nil {
		return p.unreadable(e.name, err)
	}
	if h.Typeflag != tar.TypeReg {
		return p.tar.WriteHeader(h)
	}
	file, err := e.open()
	if err != nil {
		return p.unreadable(e.name, err)
	}
	defer file.Close()
	if err := p.tar.WriteHeader(h); err != nil {
		return err
	}
	if e.stat.Nlink > 1 {
		p.linked[e.stat.Ino] = e.name
	}
	_, err = io.CopyBuffer(p.tar, padded(file, h.Size), p.buffer)
	return err
}

// addRemoved writes deletion entries for files that are gone from directories that still exist.
func (p *pass) addRemoved() error {
	for _, name := range slices.Sorted(maps.Keys(p.before)) {
		if _, there := p.seen[name]; !there && p.folders[path.Dir(name)] {
			h := &tar.Header{Name: name, Typeflag: tar.TypeReg, PAXRecords: map[string]string{removedRecord: "1"}}
			if err := p.tar.WriteHeader(h); err != nil {
				return err
			}
		}
	}
	return nil
}
