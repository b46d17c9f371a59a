package diskcheck

import (
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

const (
	blockBytes = 4096
	// minFreeBytes is the free space below which a file system counts as full.
	minFreeBytes = 1 << 20
	// testFile is the name of the test's file, for a moment, on file systems without unnamed files.
	testFile = ".paas-write-test"
)

// statDir returns the device of a directory, or ENOSPC if an app has no room there. A write cannot show that: root may
// use reserved blocks.
func statDir(dir string) (device uint64, err error) {
	var stat unix.Stat_t
	var fs unix.Statfs_t
	if err := errors.Join(unix.Stat(dir, &stat), unix.Statfs(dir, &fs)); err != nil {
		return 0, err
	}
	if isFull(&fs) {
		return 0, unix.ENOSPC
	}
	return stat.Dev, nil
}

// isFull ignores totals of 0, which mean that the file system has no such limit.
func isFull(fs *unix.Statfs_t) bool {
	return fs.Blocks > 0 && fs.Bavail*uint64(fs.Bsize) < minFreeBytes || fs.Files > 0 && fs.Ffree == 0
}

// writeBlock writes and syncs one block in dir, and leaves nothing there.
func writeBlock(dir string) error {
	f, err := os.OpenFile(dir, os.O_WRONLY|unix.O_TMPFILE, 0o600)
	if errors.Is(err, unix.EOPNOTSUPP) {
		f, err = openUnlinked(dir)
	}
	if err != nil {
		return err
	}
	if _, err = f.Write(make([]byte, blockBytes)); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// openUnlinked creates a file and removes its name. It never opens an existing file or link, which the app controls.
func openUnlinked(dir string) (*os.File, error) {
	path := filepath.Join(dir, testFile)
	_ = unix.Unlink(path) // a crash may have left it; if it stays, the next line fails
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	if err := unix.Unlink(path); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
