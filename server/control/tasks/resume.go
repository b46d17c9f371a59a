package tasks

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
)

const (
	// maxAttempts keeps a step that makes its server crash, as by running out of memory, from doing so forever.
	maxAttempts = 4
	// maxAge is the age above which a step is not run again. The user no longer expects it, and the task may come from a
	// restored backup of the state.
	maxAge = 2 * time.Hour
	// reconnectTime is how long a resumed step is repeated while a node is unreachable.
	reconnectTime = time.Minute
)

func interrupted(reason string) error {
	return cluster.Conflict("task", "the task was interrupted by a restart or a leader change").Because("%s", reason).
		WithHint("check the events, and start it again if necessary")
}

// runOrResume follows what earlier attempts have committed, and runs the rest of the step if that is safe.
func (s *step) runOrResume(ctx context.Context) (err error) {
	defer control.CatchPanic(&err)
	if s.in.DataRollback != nil {
		return s.rollBackData(ctx)
	}
	if !s.stale && (s.index > s.task.Step || s.task.Attempts == 0) {
		return s.run(ctx)
	}
	s.report.Step("Continuing after a restart or a leader change")
	st, in := s.Store.State(), s.in
	if in.Clone != nil || in.PromoteProject != nil {
		return s.resumeEnvironment(ctx, st)
	}
	if v, end := s.copyIn(st); v != nil || end != nil {
		if err := s.followCopy(ctx); err != nil || in.Copy == nil || !in.Copy.InPlace {
			return err
		}
		return s.services.Processes.Settle(ctx, s.app, nil, s.report.Send)
	}
	if in.Source {
		return s.run(ctx)
	}
	released, err := s.watchDeployments(ctx)
	switch {
	case err != nil:
		return err
	case !repeatable(in):
		return interrupted("this step is not safe to repeat")
	case released && in.Database != nil:
		return s.addStandby(ctx)
	case released && in.Project == nil && !in.Rotate, s.reached(st):
		return nil
	case in.Redeploy && slices.ContainsFunc(s.events(st), func(e *cluster.Event) bool { return e.Action == "process.restarted" }):
		return s.services.Processes.Settle(ctx, s.app, nil, s.report.Send)
	case s.task.Attempts >= maxAttempts:
		return interrupted("this has happened too often")
	case s.stale || !hasEventsSince(st, s.task.Index):
		return interrupted("it was started too long ago")
	case in.Project != nil && len(s.events(st)) > 0: // the rest of the accepted plan has another ID
		rest := in.Project.Project
		rest.IfPlan, rest.MoveData = "", false // a move to other data needs a new confirmation
		return s.apply(ctx, rest)
	}
	return s.run(ctx)
}

// resumeEnvironment runs a clone or a promotion again, which skips what is done.
func (s *step) resumeEnvironment(ctx context.Context, st *cluster.State) error {
	_, err := s.watchDeployments(ctx)
	events := s.events(st)
	switch {
	case err != nil || slices.ContainsFunc(events, func(e *cluster.Event) bool { return e.Action == "project.cloned" }):
		return err
	case s.task.Attempts >= maxAttempts:
		return interrupted("this has happened too often")
	case s.stale || !hasEventsSince(st, s.task.Index):
		return interrupted("it was started too long ago")
	}
	for began := time.Now(); ; { // nodes need a moment to find the new leader
		if s.in.Clone != nil && len(s.events(s.Store.State())) > 0 { // the rest of the accepted plan has another ID
			s.in.Clone = new(*s.in.Clone)
			s.in.Clone.IfPlan = ""
		}
		if err = s.run(ctx); cluster.KindOf(err) != cluster.KindUnavailable || time.Since(began) > reconnectTime {
			return err
		}
		if err := wait.Sleep(ctx, 5*time.Second); err != nil {
			return err
		}
	}
}

// repeatable is false for the operations that swap two databases, or create a second one; the leader settles those itself.
// It is also false for a prune, which would destroy services that were added meanwhile.
func repeatable(in api.TaskStep) bool {
	if in.Project != nil {
		return !in.Project.Prune
	}
	if in.Upgrade != nil {
		return in.Upgrade.Action != api.UpgradeBegin && in.Upgrade.Action != api.UpgradeSwitch
	}
	return in.Standby == nil || in.Standby.Action != api.StandbyFailOver
}

// reached reports whether an operation that must not run twice has had its effect.
func (s *step) reached(st *cluster.State) bool {
	app, in := st.LookupApp(s.app), s.in
	return app != nil && (in.Rotate && len(app.Logins) == 1 && len(s.events(st)) > 0 ||
		in.Standby != nil && in.Standby.Action == api.StandbyOff && app.Pair == nil ||
		in.Upgrade != nil && in.Upgrade.Action == api.UpgradeFinish && app.Upgrade == nil)
}

// addStandby finishes the creation of a database that runs.
func (s *step) addStandby(ctx context.Context) error {
	change := api.ChangeStandby{Action: api.StandbyAsync}
	if s.in.Database.Sync {
		change.Action = api.StandbySync
	} else if !s.in.Database.Standby {
		return nil
	}
	_, err := s.services.Databases.ChangeStandby(ctx, s.app, change, s.report.Send)
	return err
}

// hasEventsSince reports whether the audit log, which is limited, still reaches back to index.
func hasEventsSince(st *cluster.State, index uint64) bool {
	for oldest := range st.EventsSince(0) {
		return oldest.Index <= index
	}
	return false
}

// events returns the changes of all attempts at the step. A step that follows a source has those of its app, up to
// the first deployment.
func (s *step) events(st *cluster.State) []*cluster.Event {
	if app := st.LookupApp(s.app); app != nil && s.in.Source {
		all := slices.DeleteFunc(slices.Collect(st.EventsSince(0)), func(e *cluster.Event) bool {
			return e.App != s.app || e.At.Before(app.CreatedAt)
		})
		first := slices.IndexFunc(all, func(e *cluster.Event) bool { return e.Action == "deployment.started" })
		return all[:cmp.Or(first+1, len(all))]
	}
	return slices.DeleteFunc(slices.Collect(st.EventsSince(s.task.Index)), func(e *cluster.Event) bool { return e.Request != s.id })
}

// deployments returns the step's newest build and deployment of each app.
func (s *step) deployments(st *cluster.State) (all []api.DeployResult) {
	for _, e := range s.events(st) {
		if e.Action != "build.started" && e.Action != "deployment.started" {
			continue
		}
		app := st.LookupApp(st.CurrentName(e.App))
		if app == nil || app.Child != nil && app.Name != s.app { // a test app is part of a build
			continue
		}
		i := slices.IndexFunc(all, func(res api.DeployResult) bool { return res.App == app.Name })
		if i < 0 {
			i, all = len(all), append(all, api.DeployResult{App: app.Name, URL: s.AppURL(st, app.Name)})
		}
		if e.Action == "build.started" {
			all[i].Build = cluster.BuildID(e.Target)
		}
		for d := range st.Deployments(app.Name) {
			if d.Release.String() == e.Target && d.CreatedAt.Equal(e.At) {
				all[i].Release, all[i].Deployment, all[i].Problem = d.Release, d.ID, d.Problem
			}
		}
	}
	return all
}

// watchDeployments follows the step's deployments to their end, and reports whether it has any.
func (s *step) watchDeployments(ctx context.Context) (found bool, err error) {
	for _, res := range s.deployments(s.Store.State()) {
		if res.Deployment != "" && err == nil {
			found, err = true, s.services.Deploys.WatchDeployment(ctx, res.App, res.Deployment, s.report.Send)
		}
	}
	return found, err
}

// copyIn returns the volume that the step's copy is filling, or else the event of its end. Both are nil without a copy.
func (s *step) copyIn(st *cluster.State) (*cluster.Volume, *cluster.Event) {
	own := s.events(st)
	i := slices.IndexFunc(own, func(e *cluster.Event) bool { return e.Action == "copy.started" })
	if i < 0 || s.in.Source {
		return nil, nil
	}
	begin, app := own[i], st.CurrentName(own[i].App)
	for e := range st.EventsSince(begin.Index) {
		if (e.Action == "copy.finished" || e.Action == "copy.failed") && e.Target == begin.Target && st.CurrentName(e.App) == app {
			return nil, e
		}
	}
	if v, err := st.Volume(app, cluster.VolumeName(begin.Target)); err == nil && v.Copy != nil {
		return v, nil
	}
	return nil, begin
}

// followCopy waits for a copy, which the leader continues without the task.
func (s *step) followCopy(ctx context.Context) error {
	return s.Until(ctx, func(st *cluster.State) (bool, error) {
		switch v, end := s.copyIn(st); {
		case v != nil:
			return false, nil
		case end != nil && end.Action == "copy.finished" && strings.HasSuffix(end.Text, " finished"):
			return true, nil
		case end != nil && end.Action != "copy.started": // it failed, or a later phase did
			return true, cluster.Conflict("data_backup", "%s", end.Text)
		}
		return true, interrupted("the result of the copy is unknown")
	})
}
