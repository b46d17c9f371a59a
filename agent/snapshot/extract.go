package snapshot

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Extract fills an empty directory from the output of Write. The data is on disk when it returns.
func Extract(dir string, from io.Reader) error {
	root, err := openEmpty(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	folders := newFolderTimes(root)
	for entries := tar.NewReader(from); ; {
		h, err := entries.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		folders.note(h)
		if err := extract(root, h, entries); err != nil {
			return fmt.Errorf("write %q: %w", h.Name, err)
		}
	}
	folders.restore()
	if _, err := io.Copy(io.Discard, from); err != nil { // only the input's end shows that its sender succeeded
		return err
	}
	return syncAll(root)
}

func openEmpty(dir string) (*os.Root, error) {
	if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
		return nil, errors.New("the volume is not empty")
	}
	return os.OpenRoot(dir)
}

// maxFolderBytes bounds the memory of folderTimes, in which a directory costs its name and folderOverheadBytes.
const maxFolderBytes, folderOverheadBytes = 64 << 20, 100

// folderTimes remembers the times of directories, which change while they are filled.
type folderTimes struct {
	root  *os.Root
	times map[string]time.Time
	bytes int
}

func newFolderTimes(root *os.Root) *folderTimes {
	return &folderTimes{root: root, times: map[string]time.Time{}}
}

// note records the entry that is written next. At maxFolderBytes, the directories that are not above it count as filled.
func (f *folderTimes) note(h *tar.Header) {
	if delete(f.times, h.Name); h.Typeflag != tar.TypeDir {
		return
	}
	if f.bytes += len(h.Name) + folderOverheadBytes; f.bytes > maxFolderBytes {
		f.restore()
		maps.DeleteFunc(f.times, func(name string, _ time.Time) bool {
			return path.Clean(name) != "." && !strings.HasPrefix(h.Name, name)
		})
		f.bytes = 0
	}
	f.times[strings.Clone(h.Name)] = h.ModTime // the name may be a part of a large PAX header
}

func (f *folderTimes) restore() {
	for name, at := range f.times {
		_ = f.root.Chtimes(name, at, at) // it may have been removed with its parent
	}
}

// setLinkTime sets the time of a symbolic link itself, for which os.Root has no method.
func setLinkTime(root *os.Root, name string, at time.Time) error {
	dir, err := root.Open(path.Dir(name))
	if err != nil {
		return err
	}
	defer dir.Close()
	t, err := unix.TimeToTimespec(at)
	if err != nil {
		return err
	}
	return unix.UtimesNanoAt(int(dir.Fd()), path.Base(name), []unix.Timespec{t, t}, unix.AT_SYMLINK_NOFOLLOW)
}

func extract(root *os.Root, h *tar.Header, content io.Reader) (err error) {
	if old, err := root.Lstat(h.Name); err == nil && (!old.IsDir() || h.Typeflag != tar.TypeDir) {
		if err := root.RemoveAll(h.Name); err != nil {
			return err
		}
	}
	switch {
	case h.PAXRecords[removedRecord] != "":
		return nil
	case h.Typeflag == tar.TypeLink:
		return root.Link(h.Linkname, h.Name)
	case h.Typeflag == tar.TypeSymlink:
		if err := root.Symlink(h.Linkname, h.Name); err != nil {
			return err
		}
		return errors.Join(root.Lchown(h.Name, h.Uid, h.Gid), setLinkTime(root, h.Name, h.ModTime))
	case h.Typeflag == tar.TypeDir:
		err = root.MkdirAll(h.Name, 0o700)
	default:
		var file *os.File
		if file, err = root.OpenFile(h.Name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600); err == nil {
			_, err = io.Copy(file, content)
			err = errors.Join(err, file.Close())
		}
	}
	if err != nil {
		return err
	}
	return errors.Join(root.Lchown(h.Name, h.Uid, h.Gid), root.Chmod(h.Name, h.FileInfo().Mode()),
		root.Chtimes(h.Name, h.ModTime, h.ModTime))
}
