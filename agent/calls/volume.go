package calls

import (
	"bufio"
	"context"
	"fmt"
	"slices"
	"time"

	"paas/agent/engine"
	"paas/agent/snapshot"
	"paas/api/mesh"
	"paas/cluster"
)

// freezeTime limits how long a replica is frozen while its volume is copied.
const freezeTime = time.Minute

// Volume reads or fills a volume.
func (c *Handler) Volume(ctx context.Context, in mesh.VolumeRequest, t mesh.Terminal) (int, error) {
	if c.config.Runtime.VolumeData == nil {
		return 0, engine.ErrNoApps
	}
	if in.Check {
		return 0, c.checkDirectory(ctx, in.Volume.Location.Directory)
	}
	defer c.config.VolumesChanged()
	dir, err := c.config.Runtime.VolumeData.VolumeDir(ctx, in.App, in.Volume)
	switch {
	case err != nil:
	case in.Move:
		err = c.moveVolume(ctx, dir, in.Volume, t)
	case in.Files != nil:
		return 0, c.volumeFiles(ctx, dir, in, t)
	case in.Volume.Fresh:
		err = snapshot.Extract(dir, mesh.Input(ctx, t))
	default:
		out := bufio.NewWriterSize(&frameWriter{ctx, t, mesh.FrameStdout}, maxFrame)
		frozen := func(rest func() error) error { return c.whileFrozen(ctx, in.Volume.Volume, rest) }
		if in.Increment {
			err = snapshot.WriteIncrement(out, mesh.Input(ctx, t), dir, frozen)
		} else {
			err = snapshot.Write(out, dir, frozen)
		}
		if err == nil {
			err = out.Flush()
		}
	}
	if err != nil {
		return 0, cluster.Conflict("data_backup", "cannot copy volume %s", in.Volume.Name).Because("%s", oneLine(err.Error()))
	}
	return 0, nil
}

// whileFrozen calls work while the containers that mount a volume are frozen. It fails if the volume may have changed
// meanwhile.
func (c *Handler) whileFrozen(ctx context.Context, volume cluster.VolumeID, work func() error) error {
	c.freezing.Lock() // otherwise one copy could thaw a container during another
	defer c.freezing.Unlock()
	users, err := c.usersOf(ctx, volume)
	if err != nil {
		return err
	}
	lasting := context.WithoutCancel(ctx)
	for _, user := range users {
		if err := c.config.Runtime.VolumeData.Freeze(lasting, user); err != nil {
			return fmt.Errorf("freeze its replica: %w", err)
		}
		thaw := func() { _ = c.config.Runtime.VolumeData.Thaw(lasting, user) } // fails if already thawed or stopped
		defer thaw()
		defer time.AfterFunc(freezeTime, thaw).Stop()
	}
	if err := work(); err != nil {
		return err
	}
	running, err := c.usersOf(ctx, volume)
	if len(running) > 0 {
		return fmt.Errorf("its replica restarted, or more data changed than can be copied in %.0fs", freezeTime.Seconds())
	}
	return err
}

// usersOf returns the containers that run with a volume and are not frozen.
func (c *Handler) usersOf(ctx context.Context, volume cluster.VolumeID) (ids []string, err error) {
	all, err := c.config.Runtime.Containers.List(ctx)
	for _, container := range all {
		if container.Running && slices.Contains(container.Volumes, volume) {
			ids = append(ids, container.ID)
		}
	}
	return ids, err
}

func (c *Handler) checkDirectory(ctx context.Context, dir string) error {
	if check := c.config.Runtime.CheckDirectory; check != nil {
		if err := check(ctx, dir); err != nil {
			return cluster.Conflict("volume_location", "the directory cannot be mounted").Because("%s", oneLine(err.Error())).
				WithHint("correct the path, or create the directory on its node")
		}
	}
	return nil
}
