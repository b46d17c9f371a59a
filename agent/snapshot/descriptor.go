package snapshot

import (
	"errors"
	"io"

	"golang.org/x/sys/unix"
)

// descriptor is an open file. An os.File from an os.Root would take more system calls than it takes to copy a small file.
type descriptor int

// openAt opens a name in the directory parent, unless it is a symbolic link. A new file is private.
func openAt(parent int, base string, flags int) (descriptor, error) {
	var fd int
	err := uninterrupted(func() (err error) {
		fd, err = unix.Openat(parent, base, flags|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0o600)
		return err
	})
	return descriptor(fd), err
}

func (d descriptor) Read(p []byte) (n int, err error) {
	err = uninterrupted(func() (err error) {
		n, err = unix.Read(int(d), p)
		return err
	})
	if n == 0 && err == nil && len(p) > 0 {
		err = io.EOF
	}
	return max(n, 0), err
}

func (d descriptor) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		err = uninterrupted(func() error {
			n, err := unix.Write(int(d), p[written:])
			written += max(n, 0)
			return err
		})
	}
	return written, err
}

func (d descriptor) Close() error { return unix.Close(int(d)) }

// uninterrupted repeats a system call that a signal has interrupted, as happens on network file systems.
func uninterrupted(call func() error) error {
	for {
		if err := call(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}
