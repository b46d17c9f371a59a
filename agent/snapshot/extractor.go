package snapshot

import (
	"archive/tar"
	"errors"
	"io"
	"os"
	"path"

	"golang.org/x/sys/unix"
)

// extractor writes the entries of a tar below a root. Its owner calls leave at the end.
type extractor struct {
	root   *os.Root
	buffer []byte
	// parent is the directory of the last entry, which the next one usually shares; nil if none is open.
	parent     *os.File
	parentName string
}

func newExtractor(root *os.Root) *extractor {
	return &extractor{root: root, buffer: make([]byte, copyBytes)}
}

// enter returns the descriptor of the directory that contains name.
func (x *extractor) enter(name string) (fd int, err error) {
	if dir := path.Dir(name); x.parent == nil || x.parentName != dir {
		x.leave()
		if x.parent, err = x.root.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY, 0); err != nil {
			return 0, err
		}
		x.parentName = dir
	}
	return int(x.parent.Fd()), nil
}

func (x *extractor) leave() {
	if x.parent != nil {
		_ = x.parent.Close() // it was only read
	}
	x.parent = nil
}

// extract writes an entry in the place of any earlier one with its name. It leaves the times of directories to folderTimes.
func (x *extractor) extract(h *tar.Header, content io.Reader) error {
	removed := h.PAXRecords[removedRecord] != ""
	if h.Typeflag == tar.TypeReg && !removed {
		if err := x.createFile(h, content); !errors.Is(err, unix.EEXIST) {
			return err
		}
	}
	if old, err := x.root.Lstat(h.Name); err == nil && (!old.IsDir() || h.Typeflag != tar.TypeDir) {
		x.leave()
		if err := x.root.RemoveAll(h.Name); err != nil {
			return err
		}
	}
	switch {
	case removed:
		return nil
	case h.Typeflag == tar.TypeLink:
		return x.root.Link(h.Linkname, h.Name)
	case h.Typeflag == tar.TypeSymlink:
		if err := x.root.Symlink(h.Linkname, h.Name); err != nil {
			return err
		}
		return errors.Join(x.root.Lchown(h.Name, h.Uid, h.Gid), x.setTime(h))
	case h.Typeflag == tar.TypeDir:
		if err := x.root.MkdirAll(h.Name, 0o700); err != nil {
			return err
		}
		return errors.Join(x.root.Lchown(h.Name, h.Uid, h.Gid), x.root.Chmod(h.Name, h.FileInfo().Mode()))
	}
	return x.createFile(h, content)
}

// createFile returns unix.EEXIST, and reads nothing, if the name is taken.
func (x *extractor) createFile(h *tar.Header, content io.Reader) error {
	parent, err := x.enter(h.Name)
	if err != nil {
		return err
	}
	file, err := openAt(parent, path.Base(h.Name), unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL)
	if err != nil {
		return err
	}
	if _, err := io.CopyBuffer(&flushingWriter{file: file}, content, x.buffer); err != nil {
		return errors.Join(err, file.Close())
	}
	return errors.Join(unix.Fchown(int(file), h.Uid, h.Gid), unix.Fchmod(int(file), uint32(h.Mode&0o7777)), file.Close(), x.setTime(h))
}

// setTime sets the time of a file, or of a symbolic link itself.
func (x *extractor) setTime(h *tar.Header) error {
	parent, err := x.enter(h.Name)
	if err != nil {
		return err
	}
	t, err := unix.TimeToTimespec(h.ModTime)
	if err != nil {
		return err
	}
	return unix.UtimesNanoAt(parent, path.Base(h.Name), []unix.Timespec{t, t}, unix.AT_SYMLINK_NOFOLLOW)
}

// flushingWriter starts to write a large file to disk while the rest arrives, which shortens the final sync.
type flushingWriter struct {
	file             descriptor
	written, flushed int64
}

const flushBytes = 1 << 20

func (w *flushingWriter) Write(p []byte) (int, error) {
	n, err := w.file.Write(p)
	if w.written += int64(n); w.written-w.flushed >= flushBytes {
		_ = unix.SyncFileRange(int(w.file), w.flushed, flushBytes, unix.SYNC_FILE_RANGE_WRITE) // the final sync reports errors
		w.flushed += flushBytes
	}
	return n, err
}
