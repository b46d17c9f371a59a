//go:build unix

package command

import (
	"os"
	"os/signal"
	"syscall"
)

// lockFile waits for an exclusive lock on f. Closing f releases it.
func lockFile(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX) }

// notifyResize sends a signal to t.signals when the window size changes.
func (t *Terminal) notifyResize() { signal.Notify(t.signals, syscall.SIGWINCH) }
