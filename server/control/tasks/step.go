package tasks

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

const (
	// reconnectTime is how long an inherited step is repeated while a node or a backup is unreachable.
	reconnectTime = time.Minute
	// finishTime limits a step that was cancelled too late, so that no task holds its locks forever.
	finishTime = time.Hour
)

// step runs the current step of a task.
type step struct {
	*Manager
	task   *cluster.Task // as this leader found it
	data   *data
	index  int
	report *control.Report
	// inherited is set if an earlier leader has accepted the task, and stale as in control.Attempt.
	inherited, stale bool
	// handled is the strongest request that the operation has seen, and response its latest response.
	handled  request
	response control.Cancellation
	// denied is set if the task has lost its rights, which interrupts it.
	denied bool
}

// request is what users have asked of a task. It never decreases.
type request int

const (
	toContinue request = iota
	toInterrupt
	toCancel
)

func (s *step) requestIn(st *cluster.State) request {
	switch t, err := st.Task(s.task.ID); {
	case err == nil && t.CancelledBy == "":
		return toContinue
	case err == nil && t.OwnDetails().Interrupted:
		return toInterrupt
	}
	return toCancel
}

func (s *step) operation() control.Operation { return s.operations[s.data.Inputs[s.index].Name()] }

func (s *step) newAttempt() *control.Attempt {
	app, _ := s.data.appOf(s.Store.State(), s.index)
	a := s.attempt(s.task.ID, s.data.Inputs[s.index], app, s.report)
	a.Stale = s.stale
	return a
}

// pacedAttempt is newAttempt for a run with ctx. The output of a release waits for its client, which then loses no line
// of a build.
func (s *step) pacedAttempt(ctx context.Context) *control.Attempt {
	a, output := s.newAttempt(), s.outputOf(s.task.ID)
	if s.operation().Releases {
		a.Report = control.NewReport(func(p api.Progress) {
			output.awaitReader(ctx)
			s.report.Send(p)
		})
	}
	return a
}

// run drives the step to its end, unless term ends first.
func (s *step) run(term context.Context) (*api.DeployResult, error) {
	s.handled, s.response = toContinue, control.Stopped
	res, err := s.supervise(term)
	for err != nil && !s.denied && s.requestIn(s.Store.State()) != toContinue && s.response != control.MustFinish {
		s.cancelAgain(term)
		if s.response == control.Stopped {
			err = control.ErrTaskCancelled
			break
		}
		if s.response == control.AlreadyDone {
			return res, nil
		}
		res, err = s.supervise(term)
	}
	if err != nil && s.denied {
		s.cancelAgain(term)
		if s.response == control.AlreadyDone {
			return res, nil
		}
	}
	if err == control.ErrTaskCancelled || err != nil && s.denied {
		s.awaitMigrations(term)
	}
	if cleanUp := s.operation().CleanUp; err != nil && cleanUp != nil {
		s.undo(term, func(ctx context.Context, a *control.Attempt) error { return cleanUp(ctx, a, err) })
	}
	return res, err
}

// awaitMigrations keeps the task's locks until the runs and release commands of a stopped step have ended, because they
// may write to its data.
func (s *step) awaitMigrations(term context.Context) {
	ctx, cancel := context.WithTimeout(term, finishTime)
	defer cancel()
	_ = s.Until(ctx, func(st *cluster.State) (bool, error) { // the task ends in either case
		if s.requestIn(st) > s.handled {
			s.cancel(term)
		}
		return !migrates(st, s.newAttempt().Results()), nil
	})
}

func migrates(st *cluster.State, r cluster.StepResults) bool {
	return slices.ContainsFunc(r.Runs, func(id cluster.AllocationID) bool {
		run, gone := st.Allocation(id)
		return gone == nil && run.Live()
	}) || slices.ContainsFunc(r.Deployments, func(id cluster.DeploymentID) bool {
		x, gone := st.Deployment(id)
		return gone == nil && x.State == cluster.DeploymentReleasing
	})
}

// cancelAgain is cancel after the operation has returned.
func (s *step) cancelAgain(term context.Context) {
	// This changes nothing, but commits after a proposal that the operation has abandoned.
	if s.propose(term, command.AdvanceTask{By: control.Platform(), ID: s.task.ID, Step: -1}) {
		s.cancel(term)
	}
}

// cancel passes the users' request to the operation.
func (s *step) cancel(term context.Context) {
	before := s.response
	s.handled = s.requestIn(s.Store.State())
	if before == control.AlreadyDone {
		return
	}
	s.undo(term, func(ctx context.Context, a *control.Attempt) (err error) {
		a.Interrupted = s.handled != toCancel
		s.response, err = s.operation().Cancel(ctx, a)
		return err
	})
	if s.response != control.Stopped && s.response != before && s.handled == toCancel {
		s.report.Warn("the cancellation came too late to undo this step")
	}
}

// undo repeats work while the cluster is unavailable. It checks no rights, because it only ends the step's own work.
func (s *step) undo(term context.Context, work func(context.Context, *control.Attempt) error) {
	ctx, cancel := context.WithTimeout(term, reconnectTime)
	defer cancel()
	try := func(a *control.Attempt) (err error) {
		defer control.CatchPanic(&err)
		return work(rest.WithActor(ctx, rest.Actor{Name: cmp.Or(a.Task().CancelledBy, s.task.CreatedBy)}), a)
	}
	var err error
	for range wait.Attempts(ctx) {
		if s.TermEnded(term) {
			return
		}
		if err = try(s.newAttempt()); cluster.KindOf(err) != cluster.KindUnavailable {
			break
		}
	}
	if err != nil && !s.TermEnded(term) {
		s.report.Warn("not everything was undone: " + control.FailureText(err))
	}
}

// supervise runs the operation, and stops it if the task is cancelled or loses its rights.
func (s *step) supervise(term context.Context) (*api.DeployResult, error) {
	actor, err := s.check(term, s.Store.State())
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancelCause(rest.WithRequest(control.Repeated(term), s.newAttempt().Task().StepID(), s.data.Address))
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stop(nil)
	watcher.Go(func() { stop(s.watch(ctx, term)) })
	res, err := s.repeat(rest.WithActor(ctx, actor))
	if err != nil {
		err = cmp.Or(context.Cause(ctx), err)
	}
	return res, err
}

// watch returns the reason to stop the operation, or the cause of ctx.
func (s *step) watch(ctx, term context.Context) error {
	for deadline := (time.Time{}); ; {
		st := s.Store.State()
		if _, err := s.check(term, st); err != nil {
			return err
		}
		if s.response == control.MustFinish && s.handled == toCancel && deadline.IsZero() {
			deadline = time.Now().Add(finishTime)
		} else if !deadline.IsZero() && time.Now().After(deadline) {
			return cluster.Conflict("task", "the task no longer waits for its work").
				Because("it could not be undone, and has not finished within %s", format.Span(finishTime)).WithDetails("", "paas events")
		}
		if err := s.AwaitChange(ctx, st, time.Minute); err != nil {
			return err
		}
	}
}

// check returns the actor of the step, or the reason why it must not continue. It passes a cancellation on while the
// operation still runs, so that this cleans up as after any failed deployment.
func (s *step) check(term context.Context, st *cluster.State) (rest.Actor, error) {
	if s.requestIn(st) > s.handled {
		s.cancel(term)
	}
	t, err := st.Task(s.task.ID)
	if err != nil || s.handled != toContinue && s.response != control.MustFinish {
		return rest.Actor{}, control.ErrTaskCancelled
	}
	app, exists := s.data.appOf(st, s.index)
	if !exists {
		return rest.Actor{}, cluster.Conflict("destroying", "app %s was destroyed meanwhile", app)
	}
	actor, err := s.actorOf(term, st, t)
	if _, route, _ := s.data.Inputs[s.index].Describe(); err == nil { // addStep has validated it
		err = route.Allow(actor, app)
	}
	s.denied = err != nil
	return actor, err
}

// repeat calls the operation, and again while it is unavailable because of a leader change.
func (s *step) repeat(ctx context.Context) (res *api.DeployResult, err error) {
	defer control.CatchPanic(&err)
	for began := time.Now(); ; {
		res, err = s.operation().Run(ctx, s.pacedAttempt(ctx))
		if !s.inherited || cluster.KindOf(err) != cluster.KindUnavailable || time.Since(began) > reconnectTime ||
			wait.Sleep(ctx, 2*time.Second) != nil {
			return res, err
		}
	}
}
