package volumes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/backups"
	"paas/store/command"
)

// planMove adds all volumes that move with source to begin, and checks them.
func (m *Manager) planMove(ctx context.Context, st *cluster.State, begin *command.BeginCopy, source *cluster.Volume) error {
	all := st.VolumesToMove(source, begin.Node)
	if len(all) > 1 || st.Supports(cluster.LevelLiveMoves) {
		begin.Copy.Volumes = cluster.VolumeNames(all)
	}
	if err := cmp.Or(m.Authorize(*begin), command.CheckLevel(st, *begin)); err != nil {
		return err
	}
	if !slices.ContainsFunc(all, func(v *cluster.Volume) bool { return v.Written }) {
		return nothingToMove(st, source, begin.Node)
	}
	err := checkDestination(st, begin, all)
	for _, v := range all {
		if err == nil {
			err = m.CheckConnected(st, begin.Node, v)
		}
	}
	if err != nil {
		return err
	}
	return m.checkSpace(ctx, st, begin, all...)
}

// nothingToMove refuses the move of a volume that no replica has mounted.
func nothingToMove(st *cluster.State, v *cluster.Volume, to cluster.NodeID) error {
	return backups.NoDataYet(v, cluster.Conflict("volume_used", "nothing was moved").WithFixes(
		cluster.NewFix("destroy it", "paas volumes destroy %s -a %s --yes", v.Name, v.App),
		cluster.NewFix("and create it on that node", "paas volumes create %s --node %s -a %s", v.Name, control.NodeName(st, to), v.App)))
}

// moveVolumes makes one attempt at a live move.
func (m *Manager) moveVolumes(ctx context.Context, r *control.Report, id cluster.CopyID) CopyResult {
	// This restarts what an earlier attempt has stopped, so it comes before the wait for the nodes.
	if _, err := m.Store.Propose(ctx, command.AttemptCopy{By: m.By(ctx), ID: id}); err != nil {
		return CopyResult{Err: err}
	}
	targets := m.Store.State().CopyTargets(id)
	if len(targets) == 0 {
		return CopyResult{Err: errCopyStopped}
	}
	for _, v := range targets {
		if _, err := m.AwaitCopyable(ctx, r, v); err != nil {
			return CopyResult{Err: err}
		}
	}
	first := targets[0]
	if err := m.transferAll(ctx, r, first); err != nil {
		return CopyResult{Err: err}
	}
	for _, v := range targets[1:] {
		m.reports.NoteFilled(v.ID)
	}
	st := m.Store.State()
	return CopyResult{Text: movedText(st, targets...), Result: &api.DeployResult{App: st.CurrentName(first.App)}, Err: m.finishCopy(ctx, first)}
}

// transferAll copies the volumes of a move while they are in use, stops their replicas, and copies the rest.
func (m *Manager) transferAll(ctx context.Context, r *control.Report, first *cluster.Volume) error {
	st := m.Store.State()
	r.Step("Copying %s to %s", cluster.VolumeList(first.Copy.Volumes), placeOf(st, first))
	var total int64
	for _, target := range st.CopyTargets(first.Copy.ID) {
		total += m.VolumeBytes(ctx, st.VolumeByID(target.App, target.Copy.Source))
	}
	meter := r.Meter(total)
	g, ctx := errgroup.WithContext(ctx)
	stopped, relays := make(chan struct{}), map[cluster.VolumeID]*moveRelay{}
	for _, target := range st.CopyTargets(first.Copy.ID) {
		source := st.VolumeByID(target.App, target.Copy.Source)
		if source != nil && source.Written && canPrecopy(st, source.Node, target.Node) {
			relay := newMoveRelay(meter, stopped)
			relays[target.ID] = relay
			g.Go(func() error { return m.runRelay(ctx, relay, source, target) })
		}
	}
	g.Go(func() error {
		for _, relay := range relays {
			select {
			case <-relay.precopied:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		if err := m.stopForMove(ctx, r, first); err != nil {
			return err
		}
		r.Step("Copying the rest")
		close(stopped)
		// The others are on an older node, or were first used during the move.
		st := m.Store.State()
		for _, target := range st.CopyTargets(first.Copy.ID) {
			if source := st.VolumeByID(target.App, target.Copy.Source); relays[target.ID] == nil && source != nil && source.Written {
				if err := m.transfer(ctx, r, target, *target.Copy, nil); err != nil {
					return err
				}
			}
		}
		return nil
	})
	return g.Wait()
}

// canPrecopy reports whether all nodes know mesh.VolumeRequest.Move.
func canPrecopy(st *cluster.State, nodes ...cluster.NodeID) bool {
	return !slices.ContainsFunc(nodes, func(id cluster.NodeID) bool {
		n, err := st.Node(id)
		return err != nil || !n.Supports(cluster.LevelLiveMoves)
	})
}

// stopForMove lets running deployments end, stops the replicas that use the volumes of a move, and waits for their end.
func (m *Manager) stopForMove(ctx context.Context, r *control.Report, first *cluster.Volume) error {
	id := first.Copy.ID
	advance := func(phase cluster.CopyPhase) error {
		_, err := m.Store.Propose(ctx, command.AdvanceMove{By: m.By(ctx), ID: id, Volume: first.ID, Phase: phase})
		return err
	}
	for reported := false; ; {
		st := m.Store.State()
		if busy := command.CheckMoveMayStop(st, id); busy == nil {
			if err := advance(cluster.CopyStopping); err == nil {
				break
			} else if command.CheckMoveMayStop(m.Store.State(), id) == nil { // otherwise a deployment has just begun
				return err
			}
		} else if !reported {
			reported = true
			r.Step("Waiting: %s", control.FailureText(busy))
		}
		if err := m.AwaitChange(ctx, st, time.Minute); err != nil {
			return err
		}
	}
	if err := m.awaitUnused(ctx, r, first); err != nil {
		return err
	}
	return advance(cluster.CopyWriting)
}

// awaitMoved waits until the replicas that use a moved volume, or one that has moved with it, serve again. The move is
// complete either way, so it only warns of those that do not.
func (m *Manager) awaitMoved(ctx context.Context, r *control.Report, owner trackedApp, name cluster.VolumeName) {
	st := m.Store.State()
	v, err := st.Volume(owner.nameIn(st), name)
	if err != nil || !v.Attached() {
		return
	}
	ctx, cancel := context.WithTimeoutCause(ctx, restartWait, fmt.Errorf("it has not started within %s", restartWait))
	defer cancel()
	m.reportStart(r, v.App, name, "moved")
	var pending []cluster.AppName
	for _, moved := range st.ColocatedWith(v) {
		err := m.AwaitUsers(ctx, moved)
		if err == nil {
			err = m.reopen(ctx, m.Store.State().CurrentName(moved.App))
		}
		if err != nil && !slices.Contains(pending, moved.App) {
			pending = append(pending, moved.App)
			r.WarnWithFix(cluster.Details("", "paas status -a %s", moved.App).
				After("the data is moved, but a replica with volume %s does not serve yet: %s", moved.Name,
					control.FailureText(cmp.Or(context.Cause(ctx), err))))
		}
	}
}

// movedText describes the result of a move. The records of the targets are from before its end.
func movedText(st *cluster.State, targets ...*cluster.Volume) string {
	c, node := targets[0].Copy, placeOf(st, targets[0])
	kept := cluster.VolumeList(cluster.VolumeNames(targets))
	if len(targets) == 1 {
		return fmt.Sprintf("volume %s is now on %s; its old data is kept in %s", c.From, node, kept)
	}
	return fmt.Sprintf("%s are now on %s; their old data is kept in %s", cluster.VolumeList(c.Volumes), node, kept)
}
