package tasks

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

var errCancelled = cluster.Conflict("cancelled", "the task was cancelled")

func runningTasks(st *cluster.State) (ids []cluster.TaskID) {
	for t := range st.Tasks() {
		if t.State == cluster.TaskRunning {
			ids = append(ids, t.ID)
		}
	}
	return ids
}

// runTasks drives every task to its end, until ctx ends.
func (m *Manager) runTasks(ctx context.Context) error {
	return control.ForEach(ctx, m.Plane, cluster.Diff.TasksChanged, runningTasks, func(ctx context.Context, id cluster.TaskID) {
		defer m.pruneOutputs()
		defer m.outputOf(id).begin()
		if t, err := m.Store.State().Task(id); err == nil && t.State == cluster.TaskRunning {
			m.runTask(ctx, t)
		}
	})
}

// advance proposes c until that succeeds, or the term ends.
func (m *Manager) advance(ctx context.Context, c command.AdvanceTask) bool {
	for range wait.Attempts(ctx) {
		c.By = control.Platform()
		if _, err := m.Store.Propose(ctx, c); err == nil {
			return true
		}
	}
	return false
}

// runTask runs the remaining steps and records the result, unless the term ends first.
func (m *Manager) runTask(ctx context.Context, t *cluster.Task) {
	id, stale := t.ID, time.Since(t.UpdatedAt) > maxAge
	end := command.AdvanceTask{ID: id, Step: t.Step, End: cluster.TaskSucceeded}
	d, failure := m.open(t)
	for i := t.Step; failure == nil && i < len(d.Inputs); i++ {
		s := m.stepOf(m.Store.State(), t, d, i)
		if s.stale = stale; !m.advance(ctx, command.AdvanceTask{ID: id, Step: i}) {
			return
		}
		end.Step, failure = i, s.supervise(ctx)
		d.Deployments = s.deployments(m.Store.State())
	}
	if m.TermEnded(ctx) { // the next leader continues the step
		return
	}
	if e, known := errors.AsType[*cluster.Error](failure); e == errCancelled {
		end.End = cluster.TaskCancelled
	} else if known && e.Kind != cluster.KindInternal {
		end.End, d.Error = cluster.TaskFailed, e
	} else if failure != nil {
		m.Log.Error("internal error during a task", "err", failure)
		end.End, d.Error = cluster.TaskFailed, cluster.Errorf(cluster.KindInternal, "internal", "%s", control.ErrorLine(failure))
	}
	d.Inputs = nil
	end.Data, _ = m.seal(id, d) // StartTask has sealed the same types with the same key
	m.advance(ctx, end)
}

// supervise runs the step, and stops it if the task is cancelled or loses its rights.
func (s *step) supervise(term context.Context) error {
	ctx, stop := context.WithCancelCause(rest.WithRequest(control.Repeated(term), s.id, s.data.Address))
	in := s.in // the watcher needs its own copy, because a resumed clone changes s.in
	actor, err := s.authorize(s.Store.State(), in)
	var watcher sync.WaitGroup
	if err == nil {
		watcher.Go(func() {
			why := s.Until(ctx, func(st *cluster.State) (bool, error) { _, err := s.authorize(st, in); return false, err })
			s.rollBackIfCancelled(term) // first, so that the operation cleans up as after any failed deployment
			stop(why)
		})
		if err = s.runOrResume(rest.WithActor(ctx, actor)); err != nil {
			err = cmp.Or(context.Cause(ctx), err)
		}
	}
	stop(nil)
	if watcher.Wait(); err != nil && s.rollBackIfCancelled(term) { // again, for what the operation committed meanwhile
		return errCancelled
	}
	return err
}

// authorize returns the actor of the step, or the reason why it must not continue.
func (s *step) authorize(st *cluster.State, in api.TaskStep) (rest.Actor, error) {
	if t, err := st.Task(s.task.ID); err != nil || t.CancelledBy != "" {
		return rest.Actor{}, errCancelled
	}
	token, err := st.Token(s.task.Token)
	if err != nil || token.Expired(time.Now()) {
		return rest.Actor{}, cluster.Conflict("task", "the task was stopped").
			Because("the session or token that started it has ended").WithHint("a deployment that has begun continues; start the rest again")
	}
	app, exists := s.data.appOf(st, s.index)
	if !exists {
		return rest.Actor{}, cluster.Conflict("destroying", "app %s was destroyed meanwhile", app)
	}
	actor := s.config.Actor(st, token)
	_, route, err := in.Describe()
	return actor, cmp.Or(err, route.Allow(actor, app))
}

// rollBackIfCancelled cancels the step's builds, deployments and copies if a user has cancelled the task.
func (s *step) rollBackIfCancelled(ctx context.Context) bool {
	st := s.Store.State()
	t, err := st.Task(s.task.ID)
	if err != nil || t.CancelledBy == "" {
		return false
	}
	ctx = rest.WithActor(ctx, rest.Actor{Name: t.CancelledBy})
	warn := func(err error) {
		if err != nil && cluster.KindOf(err) != cluster.KindConflict { // it has just ended
			s.report.Warn("not everything was cancelled: " + control.ErrorLine(err))
		}
	}
	if s.in.DataRollback != nil {
		warn(s.config.DataRollbacks.Cancel(ctx, s.app, s.id))
		return true
	}
	for _, res := range s.deployments(st) {
		if res.Deployment != "" {
			warn(s.services.Deploys.CancelDeployment(ctx, res.App, res.Deployment))
		} else if res.Build != "" {
			warn(s.services.Builds.CancelBuild(ctx, res.App, res.Build))
		}
	}
	if v, _ := s.copyIn(st); v != nil {
		_, err := s.Store.Propose(ctx, command.EndCopy{By: s.By(ctx), ID: v.Copy.ID, Why: "it was cancelled"})
		warn(err)
	}
	return true
}
