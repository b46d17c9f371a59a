package command

import (
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/windows"
)

// lockFile waits for an exclusive lock on f. Closing f releases it.
func lockFile(f *os.File) error {
	return windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK, 0, 1, 0, new(windows.Overlapped))
}

// resized replaces SIGWINCH, which Windows lacks.
const resized = syscall.Signal(28)

// notifyResize polls the window size, and sends a signal to t.signals when it changes.
func (t *Terminal) notifyResize() {
	if !t.TTY {
		return
	}
	go func() {
		tick := time.NewTicker(250 * time.Millisecond)
		defer tick.Stop()
		for rows, cols := t.size(); ; {
			select {
			case <-t.done:
				return
			case <-tick.C:
			}
			if r, c := t.size(); r != rows || c != cols {
				select {
				case t.signals <- resized:
					rows, cols = r, c
				default: // the next tick tries again
				}
			}
		}
	}()
}
