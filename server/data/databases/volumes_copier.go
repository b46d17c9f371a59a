package databases

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

// A move, a clone or a restore is a cluster.VolumeCopy in the state. The request only records and follows it
// (volumes_follow.go). The leader's loop in this file does the work, both the first time and after an interruption.

// copyWaitTimeout is how long a copy waits for a node or a backup, which is enough for the reboot of a host.
const copyWaitTimeout = 2 * time.Minute

// runCopies drives every copy in the state to its end, until ctx ends.
func (s *Manager) runCopies(ctx context.Context) error {
	return control.ForEach(ctx, s.Plane, cluster.Diff.VolumesChanged, func(st *cluster.State) (ids []cluster.CopyID) {
		for v := range st.Volumes() {
			if v.Copy != nil {
				ids = append(ids, v.Copy.ID)
			}
		}
		return ids
	}, s.runCopy)
}

// runCopy finishes a copy or rolls it back. ctx ends with the leader's term, and when the copy has left the state.
func (s *Manager) runCopy(ctx context.Context, id cluster.CopyID) {
	v := s.Store.State().CopyTarget(id)
	if v == nil {
		return
	}
	ctx = rest.WithActor(ctx, rest.Actor{Name: v.CreatedBy})
	follower := s.archives.copies.takeFollower(id)
	r := control.NewReport(func(p api.Progress) { follower.send(ctx, p) })
	result := s.retryCopy(ctx, r, id)
	if result.err != nil && ctx.Err() != nil || errors.Is(result.err, errCopyStopped) {
		follower.end(copyResult{err: errCopyStopped})
		return
	}
	if result.err != nil {
		result.err = control.Explain(result.err, "nothing was copied", v.App)
	}
	for ; ctx.Err() == nil && s.Store.State().CopyTarget(id) != nil; _ = wait.Sleep(ctx, time.Second) {
		if endCopy(ctx, s.Deployer.Plane, id, copyFailure(result.err)) == nil && s.Store.State().CopyTarget(id) == nil {
			break
		}
	}
	result.phases = r.PhaseTimes()
	follower.end(result)
}

// copyFailure returns the reason that the event of a rollback gives; "" for nil.
func copyFailure(err error) string {
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		return cmp.Or(e.Reason, e.Message)
	}
	return control.FailureText(err)
}

func endCopy(ctx context.Context, c *control.Plane, id cluster.CopyID, why string) error {
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	_, err := c.Store.Propose(ctx, command.EndCopy{By: c.By(ctx), ID: id, Why: why})
	return err
}

// retryCopy repeats attempts that lost a connection, or whose app was renamed.
func (s *Manager) retryCopy(ctx context.Context, r *control.Report, id cluster.CopyID) (result copyResult) {
	backoff := wait.Backoff{First: time.Second, Limit: 4 * time.Second}
	for attempt := 1; ; attempt++ {
		v := s.Store.State().CopyTarget(id)
		if v == nil {
			return copyResult{err: errCopyStopped}
		}
		result = s.attemptCopy(ctx, r, v)
		now := s.Store.State().CopyTarget(id)
		if result.err != nil && now == nil && v.Copy.IsLiveMove() { // its next command has noticed the rollback first
			return copyResult{err: errCopyStopped}
		}
		if result.err == nil || now == nil || attempt == cluster.MaxCopyAttempts ||
			cluster.KindOf(result.err) != cluster.KindUnavailable && now.App == v.App {
			return result
		}
		if wait.Sleep(ctx, backoff.Next()) != nil {
			return result
		}
		r.Warn("the copy was interrupted: " + control.FailureText(result.err))
	}
}

// attemptCopy makes one attempt, which it stops as soon as the state shows an obstacle.
func (s *Manager) attemptCopy(ctx context.Context, r *control.Report, v *cluster.Volume) (result copyResult) {
	if err := s.Store.State().CopyObstacle(v); err != nil {
		return copyResult{err: err}
	}
	ctx, expire := context.WithTimeoutCause(ctx, BackupTimeLimit, fmt.Errorf("it took more than %.0f hours", BackupTimeLimit.Hours()))
	defer expire()
	ctx, cancel := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel(nil)
	watcher.Go(func() {
		cancel(s.Until(ctx, func(st *cluster.State) (bool, error) {
			if now := st.CopyTarget(v.Copy.ID); now != nil {
				return false, st.CopyObstacle(now)
			}
			return false, nil
		}))
	})
	switch {
	case v.Copy.IsLiveMove():
		result = s.archives.moveVolumes(ctx, r, v.Copy.ID)
	case v.Copy.Kind == cluster.CopyService:
		result = s.restoreService(ctx, r, v)
	case v.Copy.Kind == cluster.CopyImport:
		result = s.archives.finishImport(ctx, r, v)
	default:
		result = s.archives.copyFiles(ctx, r, v)
	}
	if result.err != nil && ctx.Err() != nil {
		result.err = context.Cause(ctx)
	}
	return result
}

// copyFiles makes one attempt to move, clone or restore a volume.
func (a *Backups) copyFiles(ctx context.Context, r *control.Report, v *cluster.Volume) copyResult {
	backup, err := a.awaitCopyable(ctx, r, v)
	if err != nil {
		return copyResult{err: err}
	}
	if v.Copy.Replaces() != "" {
		if err := a.awaitUnused(ctx, r, v); err != nil {
			return copyResult{err: err}
		}
	}
	err = a.writeCopy(ctx, v, backup, func(target *cluster.Volume) error { return a.transfer(ctx, r, target, *v.Copy, backup) })
	return copyResult{text: copiedText(a.Store.State(), v, *v.Copy, backup), res: &api.DeployResult{App: v.App}, err: err}
}

// writeCopy calls write with an empty target, and marks that as complete if write succeeds. backup may be nil.
func (c *Backups) writeCopy(ctx context.Context, v *cluster.Volume, backup *restoration, write func(target *cluster.Volume) error) error {
	attempt := command.AttemptCopy{By: c.By(ctx), ID: v.Copy.ID}
	if backup != nil {
		attempt.Moment = backup.moment
	}
	if _, err := c.Store.Propose(ctx, attempt); err != nil {
		return err
	}
	target := c.Store.State().CopyTarget(v.Copy.ID)
	if target == nil {
		return errCopyStopped
	}
	if err := write(target); err != nil {
		return err
	}
	return c.finishCopy(ctx, target)
}

// finishCopy records that the target of a copy has all data.
func (c *Backups) finishCopy(ctx context.Context, target *cluster.Volume) error {
	c.volumes.NoteFilled(target.ID)
	ctx, cancel := control.CleanupContext(ctx) // the command's own effect cancels ctx
	defer cancel()
	_, err := c.Store.Propose(ctx, command.FinishCopy{By: c.By(ctx), ID: target.Copy.ID, Volume: target.ID})
	return err
}

// transfer writes the files of backup into target, or those of the copy's source if backup is nil.
func (a *Backups) transfer(
	ctx context.Context, r *control.Report, target *cluster.Volume, c cluster.VolumeCopy, backup *restoration,
) error {
	if backup != nil && backup.record().Service != nil {
		return backup.loadInPlace(ctx, r, target)
	}
	st := a.Store.State()
	from := cmp.Or(st.VolumeByID(target.App, c.Source), &cluster.Volume{Name: c.From})
	r.Step("Copying %s to %s", from.Name, control.NodeName(st, target.Node))
	read := func(ctx context.Context, w io.Writer) error {
		if backup != nil {
			return backup.reporting(r).write(ctx, w)
		}
		if c.Kind == cluster.CopyEmpty {
			return tar.NewWriter(w).Close()
		}
		source := st.VolumeByID(target.App, c.Source)
		if source == nil {
			return fmt.Errorf("volume %s was destroyed", c.From)
		}
		return a.readVolume(ctx, source, io.MultiWriter(w, r.Meter(a.volumeBytes(ctx, source))))
	}
	request := mesh.VolumeRequest{App: target.App, Volume: st.RefOf(target).Mount}
	return Piped(ctx, read, func(in io.Reader) error {
		return a.sessions.Volume(ctx, target.Node, request, &mesh.Bytes{In: in, Out: io.Discard})
	})
}

// copiedText describes the result of a copy into target.
func copiedText(st *cluster.State, target *cluster.Volume, c cluster.VolumeCopy, backup *restoration) string {
	if c.Kind == cluster.CopyMove {
		return movedText(st, target)
	}
	if c.Kind == cluster.CopyEmpty {
		return fmt.Sprintf("database %s is empty; its old data is kept, and paas databases restore %[1]s --in-place --from %s brings it back",
			target.App, target.Name)
	}
	var when string
	if backup != nil {
		when = " as of " + backup.when()
	}
	if c.InPlaceOf == "" {
		return fmt.Sprintf("volume %s contains a copy of %s%s", target.Name, c.From, when)
	}
	restored := "volume " + string(c.From)
	if app, err := st.App(target.App); err == nil && app.Service != nil {
		restored = "database " + string(app.Name)
	}
	return fmt.Sprintf("%s is restored%s; its old data is kept, and --in-place --from %s brings it back", restored, when, target.Name)
}

// awaitCopyable waits until the nodes of the copy into v are connected, and returns its backup if it has one. After a
// change of the leader, nodes have to connect again, and the only copy of a new backup may be on the former leader.
func (a *Backups) awaitCopyable(ctx context.Context, r *control.Report, v *cluster.Volume) (backup *restoration, err error) {
	for began, reported := time.Now(), ""; ; {
		st, delay := a.Store.State(), 100*time.Millisecond
		err = a.absentNode(st, v.Node, st.VolumeByID(v.App, v.Copy.Source))
		if err == nil && v.Copy.Archive != "" && v.Incomplete {
			backup, err = a.backupOf(ctx, *v.Copy)
			delay = 2 * time.Second
		}
		if err == nil {
			return backup, nil
		}
		why := copyFailure(err)
		if time.Since(began) > copyWaitTimeout {
			return nil, cluster.Conflict("data_backup", "%s was rolled back", v.Operation()).
				Because("%s, after waiting %s", why, copyWaitTimeout).
				WithHint("start the nodes that are down, and run the command again; see: paas nodes")
		}
		if why != reported {
			reported = why
			r.Step("Waiting up to %s: %s", copyWaitTimeout, why)
		}
		if err := wait.Sleep(ctx, delay); err != nil {
			return nil, err
		}
	}
}

// absentNode returns an error if the target node, or that of source, is not connected. source may be nil, and
// does not count if it has no node yet.
func (a *Backups) absentNode(st *cluster.State, target cluster.NodeID, source *cluster.Volume) error {
	for _, id := range []cluster.NodeID{target, cmp.Or(source, &cluster.Volume{Node: target}).Node} {
		if id != "" && !a.connected(id) {
			return cluster.Errorf(cluster.KindUnavailable, "node", "node %s is not connected", control.NodeName(st, id)).
				WithHint("check which nodes are up with: paas nodes")
		}
	}
	return nil
}

// backupOf returns the backup that a copy restores. It never returns an older one in its place.
func (a *Backups) backupOf(ctx context.Context, c cluster.VolumeCopy) (*restoration, error) {
	if a.Store.State().Archive(c.Archive) == nil {
		return nil, errors.New("the backup has expired")
	}
	k, err := a.keeper(control.AsPlatform(ctx), c.Archive) // the request that began the copy has checked the right to it
	if err != nil {
		return nil, err
	}
	if backup, err := k.choose(c.Moment); err == nil && backup.moment.Equal(c.Moment) {
		return backup, nil
	}
	wanted := c.Moment
	if c.Latest {
		wanted = time.Time{}
	}
	_ = k.replicator.Refresh(ctx) // the result of both shows in choose
	if c.Kind == cluster.CopyService {
		_ = k.catchUp(ctx, wanted)
	}
	if backup, err := k.choose(wanted); err == nil && !backup.moment.Before(c.Moment) {
		return backup, nil
	}
	return nil, fmt.Errorf("no running server has the backup from %s", format.Second(c.Moment))
}

// awaitUnused waits until no replica has a volume that the copy into v replaces.
func (a *Backups) awaitUnused(ctx context.Context, r *control.Report, v *cluster.Volume) error {
	for reported := false; ; reported = true {
		st := a.Store.State()
		var source *cluster.Volume
		var users []string
		for _, target := range st.CopyTargets(v.Copy.ID) {
			if old := st.VolumeByID(target.App, target.Copy.Replaces()); old != nil && st.HolderOf(old) != nil {
				source = old
				for _, user := range old.Attachments() {
					if user.Guest = old.AppOf(user); user.Guest == v.App {
						user.Guest = ""
					}
					users = append(users, user.String())
				}
			}
		}
		if source == nil {
			return nil
		}
		if slices.Sort(users); !reported {
			r.Step("Stopping %s", strings.Join(slices.Compact(users), ", "))
		}
		if err := cmp.Or(a.absentNode(st, v.Node, source), a.AwaitChange(ctx, st, time.Second)); err != nil {
			return err
		}
	}
}
