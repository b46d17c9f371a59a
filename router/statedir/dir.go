package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path"
	"strings"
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
		temp := fmt.Sprintf("%s.%08x.tmp", name, rand.Uint32())
		err := writeSynced(root, temp, b)
		if err == nil {
			err = root.Rename(temp, name)
		}
		if err != nil {
			_ = root.Remove(temp)
		}
		return err
	})
}

func writeSynced(root *os.Root, name string, b []byte) error {
	f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	return errors.Join(err, f.Sync(), f.Close())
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
			if err == nil && e.Type().IsRegular() && !strings.HasSuffix(name, ".tmp") {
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
