package atomicfile

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// TempSuffix ends the names of temporary files, which a crash can leave behind.
const TempSuffix = ".tmp"

// fileSystem is the whole file system, or an os.Root.
type fileSystem struct {
	open   func(name string, flag int, mode fs.FileMode) (*os.File, error)
	rename func(from, to string) error
	remove func(name string) error
}

var host = fileSystem{os.OpenFile, os.Rename, os.Remove}

// File is a temporary file that only its owner can read.
type File struct {
	*os.File
	in   fileSystem
	temp string
}

// Create returns a new File in dir, which must be on the file system of its final path. The caller defers Discard.
func Create(dir string) (*File, error) { return host.create(dir) }

func (in fileSystem) create(dir string) (*File, error) {
	temp := filepath.Join(dir, ".paas-"+rand.Text()+TempSuffix)
	f, err := in.open(temp, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	return &File{f, in, temp}, nil
}

// Commit closes f and moves it to path, where it replaces any file.
func (f *File) Commit(path string) error { return f.commit(path, f.in.rename) }

// CommitNew is like Commit, but fails with fs.ErrExist if path exists and the file system has hard links.
func (f *File) CommitNew(path string) error {
	return f.commit(path, func(from, to string) error {
		if err := os.Link(from, to); err == nil || errors.Is(err, fs.ErrExist) {
			return err
		}
		return os.Rename(from, to)
	})
}

func (f *File) commit(path string, move func(from, to string) error) error {
	if err := errors.Join(f.Sync(), f.Close()); err != nil { // Windows cannot rename an open file
		return err
	}
	if err := move(f.temp, path); err != nil {
		return err
	}
	return f.in.syncDir(filepath.Dir(path))
}

// Discard closes f and removes its temporary name. It does not affect a committed file.
func (f *File) Discard() {
	_, _ = f.Close(), f.in.remove(f.temp) // both fail after Commit
}

// Write replaces the file at path, whose directory must exist. The umask does not apply to mode.
func Write(path string, data []byte, mode fs.FileMode) error {
	return host.write(path, bytes.NewReader(data), mode)
}

// Copy is like Write, with the content of the file at source, which it does not hold in memory.
func Copy(path, source string, mode fs.FileMode) error {
	f, err := os.Open(source)
	if err != nil {
		return err
	}
	defer f.Close()
	return host.write(path, f, mode)
}

// WriteIn is like Write, for a path that must not escape root.
func WriteIn(root *os.Root, path string, data []byte, mode fs.FileMode) error {
	return fileSystem{root.OpenFile, root.Rename, root.Remove}.write(path, bytes.NewReader(data), mode)
}

func (in fileSystem) write(path string, content io.Reader, mode fs.FileMode) error {
	f, err := in.create(filepath.Dir(path))
	if err == nil {
		defer f.Discard()
		_, err = io.Copy(f.File, content)
		if err = errors.Join(err, f.Chmod(mode)); err == nil {
			err = f.Commit(path)
		}
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// SyncDir makes new and removed names in dir durable. It does nothing where directories cannot be synced: on Windows,
// and on some network file systems.
func SyncDir(dir string) error { return host.syncDir(dir) }

func (in fileSystem) syncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	d, err := in.open(dir, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	defer d.Close()
	if err := d.Sync(); !errors.Is(err, syscall.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}
