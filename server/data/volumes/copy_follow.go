package volumes

import (
	"context"
	"errors"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/server/deploy"
	"paas/store/command"
)

// errCopyStopped is the result of a worker whose copy was rolled back by someone else, or whose term has ended.
var errCopyStopped = errors.New("the copy was stopped")

// CopyResult is the end of a copy. Text and Result are for the user if Err is nil.
type CopyResult struct {
	Text   string
	Result *api.DeployResult
	phases map[string]int64
	Err    error
}

// copyFollower connects the worker of a copy to the request that began it. A nil follower drops everything.
type copyFollower struct {
	progress chan api.Progress
	result   chan CopyResult // capacity 1
	gone     chan struct{}   // closed when the request has ended
}

func (f *copyFollower) send(ctx context.Context, p api.Progress) {
	if f == nil {
		return
	}
	select {
	case f.progress <- p:
	case <-f.gone:
	case <-ctx.Done():
	}
}

func (f *copyFollower) end(result CopyResult) {
	if f != nil {
		f.result <- result
	}
}

// FollowCopy records a copy, calls recorded, and reports the copy's progress until it ends. If ctx ends,
// the copy is rolled back. If this server stops or loses the lead, the copy is left to the next leader.
func (m *Manager) FollowCopy(ctx context.Context, r *control.Report, begin command.BeginCopy, recorded func()) (*api.DeployResult, error) {
	term, _ := m.CurrentTerm()
	if term == nil {
		return nil, control.ErrNotLeading
	}
	id := cluster.CopyID(identity.NewID())
	f := &copyFollower{progress: make(chan api.Progress), result: make(chan CopyResult, 1), gone: make(chan struct{})}
	m.copies.followers.Store(id, f)
	defer m.copies.followers.Delete(id)
	defer close(f.gone)
	begin.By, begin.Copy.ID = m.By(ctx), id
	lasting, cancel := control.CleanupContext(ctx) // an interrupt must not leave it open whether there is a copy to roll back
	defer cancel()
	if _, err := m.Store.Propose(lasting, begin); err != nil {
		return nil, err
	}
	recorded()
	v := &cluster.Volume{App: begin.App, Name: begin.Name, Copy: &begin.Copy}
	r.Step("Starting %s", v.Operation())
	result := m.awaitCopy(ctx, term, r, f, id)
	if result.Err == nil {
		for name, ms := range result.phases {
			r.Phase(name, time.Duration(ms)*time.Millisecond)
		}
		r.Done(result.Text, result.Result)
		return result.Result, nil
	}
	switch stopped := errors.Is(result.Err, errCopyStopped); {
	case !stopped:
	case term.Err() != nil || errors.Is(context.Cause(ctx), deploy.ErrStopping):
		return nil, cluster.Errorf(cluster.KindUnavailable, "outcome_unknown", "%s continues in the background", v.Operation()).
			Because("the leader is changing, and the new leader will finish it").
			WithFixes(cluster.NewFix("watch it", "paas events -f -a %s", v.App),
				cluster.NewFix("see its state, and how to cancel it", "paas volumes -a %s", v.App))
	case context.Cause(ctx) == control.ErrTaskCancelled: // the operation decides whether it is too late for a rollback
		return nil, control.ErrTaskCancelled
	case ctx.Err() != nil:
		return nil, errors.Join(context.Cause(ctx), interruptCopy(ctx, m.Plane, id))
	default:
		result.Err = cluster.Conflict("volume_used", "%s was rolled back", v.Operation()).Because("another command cancelled it").
			WithDetails("", "paas events -a %s", v.App)
	}
	return result.Result, result.Err
}

// followCopyThen is FollowCopy, but calls after when the copy is complete, and reports the end only if that succeeds.
func (m *Manager) followCopyThen(ctx context.Context, r *control.Report, begin command.BeginCopy, after func() error) (*api.DeployResult, error) {
	var text string
	res, err := m.FollowCopy(ctx, control.NewReport(func(p api.Progress) {
		if p.Kind != api.ProgressDone {
			r.Send(p)
			return
		}
		text = p.Text
		for name, ms := range p.Phase {
			r.Phase(name, time.Duration(ms)*time.Millisecond)
		}
	}), begin, func() {})
	if err == nil {
		err = after()
	}
	if err == nil {
		r.Done(text, res)
	}
	return res, err
}

// interruptCopy rolls back the copy of a caller that no longer waits. A service that has its release starts anyway.
func interruptCopy(ctx context.Context, c *control.Plane, id cluster.CopyID) error {
	st := c.Store.State()
	if v := st.CopyTarget(id); v != nil && !v.Incomplete {
		if app, err := st.App(v.App); err == nil && app.Latest != 0 {
			return nil
		}
	}
	return endCopy(ctx, c, id, "the command was interrupted")
}

// awaitCopy passes the worker's progress on, and returns its result. That is errCopyStopped if ctx or term ends first.
func (m *Manager) awaitCopy(ctx, term context.Context, r *control.Report, f *copyFollower, id cluster.CopyID) CopyResult {
	for {
		st := m.Store.State()
		if st.CopyTarget(id) == nil && m.copies.takeFollower(id) != nil { // it ended before it had a worker
			return CopyResult{Err: errCopyStopped}
		}
		select {
		case p := <-f.progress:
			r.Send(p)
		case result := <-f.result:
			return result
		case <-m.Store.Changed(st.Index()):
		case <-ctx.Done():
			return CopyResult{Err: errCopyStopped}
		case <-term.Done():
			return CopyResult{Err: errCopyStopped}
		}
	}
}
