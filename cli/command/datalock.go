//go:build linux

package command

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"paas/cli/display"
	"paas/cluster"
)

// DataLock keeps two processes off one data directory. It ends with the process,
// however that ends.
type DataLock struct{ file *os.File }

// LockData locks dir. A KindConflict error names the holder.
func LockData(dir string) (*DataLock, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, cluster.Invalid("data", "cannot create the data directory").Because("%v", err).
			WithHint("choose another one: --data DIR")
	}
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, cluster.Invalid("data", "cannot use the data directory").Because("%v", err).
			WithHint("choose another one: --data DIR")
	}
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if err == nil {
		return &DataLock{f}, nil
	}
	_ = f.Close() // nothing was written
	if !errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, fmt.Errorf("lock %s: %w", dir, err)
	}
	who := "another process"
	if r, err := ReadRecord(dir); err == nil && r.Alive() {
		who = fmt.Sprintf("process %d", r.PID)
	}
	return nil, cluster.Conflict("running", "%s is in use", dir).Because("it is locked by %s", who).
		WithHint("stop it: paas down --data " + display.ShellWord(dir) + "\nor use another directory: --data DIR")
}

func (l *DataLock) Release() { _ = l.file.Close() } // the kernel drops the lock in any case
