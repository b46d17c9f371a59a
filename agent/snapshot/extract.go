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
)

// Extract fills an empty directory from the output of Write. The data is on disk when it returns.
func Extract(dir string, from io.Reader) error {
	root, err := openEmpty(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	folders, files := newFolderTimes(root), newExtractor(root)
	defer files.leave()
	for entries := tar.NewReader(from); ; {
		h, err := entries.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		folders.note(h)
		if err := files.extract(h, entries); err != nil {
			return fmt.Errorf("write %q: %w", h.Name, err)
		}
	}
	folders.restore()
	if _, err := io.Copy(io.Discard, from); err != nil { // only the input's end shows that its sender succeeded
		return err
	}
	return syncAll(dir)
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
	delete(f.times, h.Name)
	if h.Typeflag != tar.TypeDir {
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
