package deploy

import (
	"context"
	"io"
	"sync"
	"time"

	"paas/api"
	"paas/builder/worker"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

const (
	// adoptionTime is how long a build without a request waits to be repeated by its Git source, task or client.
	adoptionTime = worker.UnattendedTime
	// maxResumes keeps a build that makes leaders fail from doing so forever.
	maxResumes = 4
	// maxResumeAge is the age above which a user no longer expects a build to be deployed.
	maxResumeAge = 2 * time.Hour
)

// orphan is a build that an earlier leader has left.
type orphan struct {
	*cluster.Build
	// ticket keeps later changes of the app behind a build with a request. It is nil for other builds.
	ticket *ticket
}

// A ResumeFunc repeats the request of a Handover in a session, with the source that was stored for it.
type ResumeFunc func(ctx context.Context, s *Session, request cluster.Secret, source Tree) error

// TakeOver fails the unfinished builds that cannot be resumed, and queues the others for ResumeBuilds, which must follow
// unless there is an error. A new leader calls it before it accepts requests. began is the start of its process.
func (d *Deployer) TakeOver(ctx context.Context, began time.Time) error {
	if err := d.awaitProposals(ctx); err != nil {
		return err
	}
	st := d.Store.State()
	var found []orphan
	for app := range st.Apps() {
		for b := range st.Builds(app.Name) {
			why := "the server that ran the build lost leadership"
			switch {
			case b.Settled():
				continue
			case b.Resumable && b.Resumes >= maxResumes:
				why = "the leader changed too often during the build"
			case b.Resumable && time.Since(b.CreatedAt) < maxResumeAge && d.CanHandOver():
				found = append(found, orphan{Build: b})
				continue
			case b.Node == d.Self && b.CreatedAt.Before(began):
				why = "interrupted by a server restart"
			}
			if err := d.endOrphan(ctx, b.ID, cluster.BuildFailed, why); err != nil {
				return err
			}
			d.failed = append(d.failed, b)
		}
	}
	for i, o := range found {
		if o.Request != nil {
			found[i].ticket = d.queue.join(o.App, "a deployment by "+o.CreatedBy)
		}
	}
	d.orphans = found
	d.reserveTurns(st)
	return nil
}

// endOrphan ends a build that no session runs, unless it is settled.
func (d *Deployer) endOrphan(ctx context.Context, id cluster.BuildID, state cluster.BuildState, why string) error {
	b, _ := d.Store.State().Build(id)
	if b == nil || b.Settled() {
		return nil
	}
	_, err := d.Store.Propose(ctx, command.FinishBuild{By: control.Platform(), ID: id, State: state, Failure: why, Rejected: b.State.Ended()})
	if kind := cluster.KindOf(err); kind == cluster.KindNotFound || kind == cluster.KindConflict { // it has just ended
		return nil
	}
	return err
}

// ResumeBuilds finishes the builds that TakeOver has found, or returns when ctx ends.
func (d *Deployer) ResumeBuilds(ctx context.Context, resume ResumeFunc) {
	var all sync.WaitGroup
	for _, b := range d.failed {
		all.Go(func() { d.pool.Abandon(ctx, b) })
	}
	d.failed = nil
	for _, o := range d.orphans {
		all.Go(func() { d.abandonWhenSettled(ctx, o.Build) })
		all.Go(func() {
			why := "the leader changed, and the deployment was not repeated"
			if o.ticket != nil {
				defer d.queue.leave(o.App, o.ticket)
				if err := d.resume(ctx, o, resume); err != nil {
					why = control.ErrorLine(d.Classify(ctx, o.App, err))
				}
			} else if wait.Sleep(ctx, adoptionTime) != nil {
				return
			} else if b, _ := d.Store.State().Build(o.ID); b == nil || b.Resumes != o.Resumes {
				return
			}
			for range wait.Attempts(ctx) {
				if d.TermEnded(ctx) || d.endOrphan(ctx, o.ID, cluster.BuildFailed, why) == nil {
					return
				}
			}
		})
	}
	all.Wait()
}

// abandonWhenSettled frees the nodes of an orphan, which may end without a session that has reconnected to them.
func (d *Deployer) abandonWhenSettled(ctx context.Context, b *cluster.Build) {
	settled := func(st *cluster.State) (bool, error) {
		now, _ := st.Build(b.ID)
		return now == nil || now.Settled(), nil
	}
	if d.Until(ctx, settled) == nil {
		d.pool.Abandon(ctx, b)
	}
}

func (d *Deployer) resume(ctx context.Context, o orphan, resume ResumeFunc) (err error) {
	defer control.CatchPanic(&err)
	r := control.NewReport(nil)
	if err := d.awaitTurn(ctx, r, o.App, o.ticket); err != nil {
		return err
	}
	s, err := d.newSession(ctx, r, o.App, func() { d.queue.leave(o.App, o.ticket) }, d.CheckRoom)
	if err != nil {
		return err
	}
	defer s.End()
	if b, _ := d.Store.State().Build(o.ID); b == nil || b.Settled() {
		return nil
	}
	s.resumes, s.Result = o.ID, &api.DeployResult{App: o.App, Build: o.ID}
	return resume(ctx, s, o.Request.Data, func(ctx context.Context, dir string) error {
		return d.stored.Read(ctx, o.Request.Source, func(r io.Reader) error { return worker.Unpack(ctx, r, dir) })
	})
}
