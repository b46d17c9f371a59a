package tasks

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

// nodeWait is the time after an election in which tasks wait for the nodes to find the new leader.
const nodeWait = 15 * time.Second

func runningTasks(st *cluster.State) (ids []cluster.TaskID) {
	for t := range st.Tasks() {
		if t.State == cluster.TaskRunning {
			ids = append(ids, t.ID)
		}
	}
	return ids
}

// PendingReleases returns the steps that need only their app's turn to release it, oldest first.
func (m *Manager) PendingReleases(st *cluster.State) (all []control.PendingRelease) {
	for t := range st.Tasks() {
		if t.State != cluster.TaskRunning || st.TasksAhead(t) != nil {
			continue
		}
		d, err := m.open(t)
		if err != nil || !m.operations[d.Inputs[t.Step].Name()].Releases { // runTask reports the error
			continue
		}
		if app, exists := d.appOf(st, t.Step); exists && !control.HasReleased(st, t, app) {
			all = append(all, control.PendingRelease{Task: t, App: app})
		}
	}
	slices.SortFunc(all, func(a, b control.PendingRelease) int { return cmp.Compare(a.Task.Index, b.Task.Index) })
	return all
}

// runTasks drives every task to its end, until ctx ends.
func (m *Manager) runTasks(ctx context.Context) error {
	began, reconnectBy := m.Store.State().Index(), time.Now().Add(nodeWait)
	return control.ForEachAfter(ctx, m.Plane, time.Millisecond, cluster.Diff.TasksChanged, runningTasks, func(ctx context.Context, id cluster.TaskID) {
		defer m.pruneOutputs()
		defer m.outputOf(id).begin()
		if t, err := m.Store.State().Task(id); err == nil && t.State == cluster.TaskRunning {
			m.runTask(ctx, &step{Manager: m, task: t, inherited: t.Index <= began, stale: time.Since(t.UpdatedAt) > control.MaxTaskPause}, reconnectBy)
		}
	})
}

// propose proposes c until that succeeds, or the term ends.
func (m *Manager) propose(ctx context.Context, c command.Command) bool {
	for range wait.Attempts(ctx) {
		if _, err := m.Store.Propose(ctx, c); err == nil {
			return true
		}
	}
	return false
}

// runTask runs the remaining steps and records the result, unless the term ends first. Until reconnectBy, it first waits
// for the nodes, whose replicas a step would otherwise report as not running. A new release needs no wait, because
// its build and its rollout have their own.
func (m *Manager) runTask(ctx context.Context, s *step, reconnectBy time.Time) {
	id, output := s.task.ID, m.outputOf(s.task.ID)
	end := command.AdvanceTask{ID: id, Step: s.task.Step, End: cluster.TaskSucceeded}
	d, failure := m.open(s.task)
	s.data, s.report = d, output.report(m.Store.State().Index())
	if s.task.Attempts > 0 {
		s.report.Step("Continuing after a restart or a leader change")
	}
	if s.inherited || failure == nil && !m.operations[d.Inputs[s.task.Step].Name()].Releases {
		m.awaitNodes(ctx, reconnectBy)
	}
	lockErr := m.awaitLocks(ctx, s.report, id)
	failure = cmp.Or(failure, lockErr)
	for s.index = s.task.Step; failure == nil && s.index < len(d.Inputs); s.index++ {
		end.Step = s.index
		if !m.propose(ctx, command.AdvanceTask{By: control.Platform(), ID: id, Step: s.index}) {
			return
		}
		d.Result, failure = s.run(ctx)
		d.Deployments = s.newAttempt().Deployments()
	}
	if m.TermEnded(ctx) { // the next leader continues the step
		return
	}
	if e, known := errors.AsType[*cluster.Error](failure); e == control.ErrTaskCancelled {
		end.End = cluster.TaskCancelled
	} else if known && e.Kind != cluster.KindInternal {
		end.End, d.Error = cluster.TaskFailed, e
	} else if failure != nil {
		m.Log.Error("internal error during a task", "err", failure)
		end.End, d.Error = cluster.TaskFailed, cluster.Errorf(cluster.KindInternal, "internal", "%s", control.ErrorLine(failure))
	}
	if t, err := m.Store.State().Task(id); err == nil && d.Error != nil && t.Token != "" && t.Step == 0 && t.Details != nil {
		end.Discard = !s.inherited && !t.Details.Results.Changed && output.refuse(d.Error)
	}
	d.Inputs, d.Summary, end.By = nil, output.summary(), control.Platform()
	end.Data, _ = m.seal(id, d) // start has sealed the same types with the same key
	m.propose(ctx, end)
}

// awaitNodes waits until each node has connected to this leader or is no longer up, or until the deadline.
func (m *Manager) awaitNodes(ctx context.Context, deadline time.Time) {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	isAwaited := func(id cluster.NodeID) bool {
		n, err := m.Store.State().Node(id)
		return err == nil && n.State == cluster.NodeUp && !m.config.Connected(id)
	}
	for n := range m.Store.State().Nodes() {
		for ctx.Err() == nil && isAwaited(n.ID) {
			_ = wait.Sleep(ctx, 100*time.Millisecond) // the loop checks ctx
		}
	}
}

// awaitLocks waits for the earlier tasks on the same data.
func (m *Manager) awaitLocks(ctx context.Context, r *control.Report, id cluster.TaskID) error {
	var told cluster.TaskID
	return m.Until(ctx, func(st *cluster.State) (bool, error) {
		t, err := st.Task(id)
		if err != nil {
			return false, err
		}
		switch ahead := st.TasksAhead(t); {
		case ahead == nil:
			return true, nil
		case t.CancelledBy != "":
			return false, control.ErrTaskCancelled
		case t.Token != "" && st.TokenOf(t) == nil:
			_, err := m.actorOf(ctx, st, t)
			return false, err
		case ahead[0].ID != told:
			told = ahead[0].ID
			r.Step("Waiting for %s", ahead[0].Label())
			r.Offer(cluster.NewFix("to cancel that task", "paas tasks cancel %s", told))
		}
		return false, nil
	})
}
