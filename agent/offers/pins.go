package offers

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// Pin returns a path of the volume's directory that only root can change. It outlives the process, as containers do.
func (n *Node) Pin(ctx context.Context, v Volume) (string, error) {
	return With(ctx, n, v, func(dir string) (string, error) {
		pin := filepath.Join(n.PinDir, v.Name)
		want, errWant := os.Stat(dir)
		if have, err := os.Stat(pin); err == nil && errWant == nil && os.SameFile(want, have) {
			return pin, nil
		}
		err := errors.Join(n.mountPinDir(), n.unpin(v.Name), os.Mkdir(pin, 0))
		if err == nil {
			err = unix.Mount(dir, pin, "", unix.MS_BIND, "")
		}
		if err == nil {
			err = unix.Mount("", pin, "", unix.MS_PRIVATE, "")
		}
		if err != nil {
			return "", errors.Join(fmt.Errorf("mount %s, which needs root: %w", v.dir(), err), n.unpin(v.Name))
		}
		return pin, nil
	})
}

// mountPinDir makes PinDir a file system of its own. A Docker that does not see this process's mounts then finds no pin,
// instead of an empty directory.
func (n *Node) mountPinDir() error {
	n.pinning.Lock()
	defer n.pinning.Unlock()
	if mounted, err := mountPoints(); err != nil || slices.Contains(mounted, n.PinDir) {
		return err
	}
	if err := os.MkdirAll(n.PinDir, 0o700); err != nil {
		return err
	}
	return unix.Mount("paas", n.PinDir, "tmpfs", unix.MS_NODEV|unix.MS_NOSUID, "mode=700,size=1m")
}

func (n *Node) unpin(name string) error { return detach(filepath.Join(n.PinDir, name)) }

// UnpinAll removes all pins, and none of their files.
func (n *Node) UnpinAll() error {
	if _, err := os.Lstat(n.PinDir); err != nil {
		return nil
	}
	return detach(n.PinDir)
}

func detach(dir string) error {
	_ = unix.Unmount(dir, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW) // if it stays mounted, the next call fails
	if err := unix.Rmdir(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("unmount %s: %w", dir, err)
	}
	return nil
}
