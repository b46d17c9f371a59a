package calls

import (
	"bufio"
	"context"
	"errors"
	"os"

	"golang.org/x/sys/unix"

	"paas/agent/snapshot"
	"paas/api/mesh"
	"paas/cluster"
)

// moveVolume is the source or the destination of a live move.
func (c *Handler) moveVolume(ctx context.Context, dir string, volume cluster.Mount, t mesh.Terminal) error {
	if volume.Fresh {
		return snapshot.Extract(dir, mesh.MoveInput(ctx, t, func() error { return syncFileSystem(dir) }))
	}
	out := bufio.NewWriterSize(&frameWriter{ctx, t, mesh.FrameStdout}, maxFrame)
	err := snapshot.Write(out, dir, func(rest func() error) error {
		if err := out.Flush(); err != nil {
			return err
		}
		if err := mesh.AwaitFinalPass(ctx, t); err != nil {
			return err
		}
		// A freeze is not enough here: what a container wrote afterwards would stay behind.
		if users, err := c.usersOf(ctx, volume.Volume); err != nil {
			return err
		} else if len(users) > 0 {
			return errors.New("a container is still using it")
		}
		return rest()
	})
	if err != nil {
		return err
	}
	return out.Flush()
}

// syncFileSystem writes the first pass to the disk while the app still runs, so that it does not add to the downtime.
func syncFileSystem(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(f.Fd())), f.Close())
}
