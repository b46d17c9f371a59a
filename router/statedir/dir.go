package statedir

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"strings"

	"paas/internal/atomicfile"
)

// Dir is a directory of private files (0600, in directories of 0700) that are replaced atomically. No name can escape
// it, even through a symbolic link.
type Dir struct{ path string }

// New returns the Dir at path. It does not touch the disk.
func New(path string) *Dir { return &Dir{path: path} }

// Create creates the directory if it does not exist.
func (d *Dir) Create() error { return os.MkdirAll(d.path, 0o700) }

// within calls do with the directory open.
func (d *Dir) within(do func(*os.Root) error) error {
	root, err := os.OpenRoot(d.path)
	if err != nil {
		return err
	}
	defer root.Close()
	return do(root)
}

// Read returns the contents of a file.
func (d *Dir) Read(name string) (b []byte, err error) {
	err = d.within(func(root *os.Root) error {
		b, err = root.ReadFile(name)
		return err
	})
	return b, err
}

// Write replaces a file atomically, creating its parent directories.
func (d *Dir) Write(name string, b []byte) error {
	return d.within(func(root *os.Root) error {
		if err := root.MkdirAll(path.Dir(name), 0o700); err != nil {
			return err
		}
		return atomicfile.WriteIn(root, name, b, 0o600)
	})
}

// Remove deletes a file or a directory tree.
func (d *Dir) Remove(name string) error {
	return d.within(func(root *os.Root) error { return root.RemoveAll(name) })
}

// Stat describes a file or directory.
func (d *Dir) Stat(name string) (info fs.FileInfo, err error) {
	err = d.within(func(root *os.Root) error {
		info, err = root.Stat(name)
		return err
	})
	return info, err
}

// List returns the files below dir, sorted by name. A missing dir is empty.
func (d *Dir) List(dir string) (names []string, err error) {
	err = d.within(func(root *os.Root) error {
		return fs.WalkDir(root.FS(), dir, func(name string, e fs.DirEntry, err error) error {
			if err == nil && e.Type().IsRegular() && !strings.HasSuffix(name, atomicfile.TempSuffix) {
				names = append(names, name)
			}
			return err
		})
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return names, err
}
