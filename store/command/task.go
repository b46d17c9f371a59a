package command

import (
	"cmp"
	"slices"

	"paas/cluster"
)

const (
	// maxRunningTasks limits the tasks of one user that have not ended. formerMaxRunningTasks does so below
	// cluster.LevelTaskResults.
	maxRunningTasks, formerMaxRunningTasks = 100, 10
	// keptTasks limits the tasks of the cluster that have ended.
	keptTasks = 50
)

// StartTask records a task that runs with the rights of Token, which must be the caller's. The commands of its steps
// are authorized when they are proposed.
type StartTask struct {
	By
	ID    cluster.TaskID
	Token cluster.TokenID
	Data  cluster.Secret

	// Details has the task's title, locks and uploads. With it, paas itself can start a task without a Token.
	Details *cluster.TaskDetails `cbor:",omitempty"`
	// NoWait refuses the task while another one replaces the same data, instead of letting it wait.
	NoWait bool `cbor:",omitempty"`
}

func (c StartTask) authorize(p permission) error {
	if _, token := p.caller.Credential(); token == "" || token != c.Token {
		return errPlatformOnly()
	}
	return nil
}

func (c StartTask) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	t := cluster.Task{ID: c.ID, State: cluster.TaskRunning, Token: c.Token, Data: c.Data,
		Index: s.Index(), CreatedBy: c.Actor, CreatedAt: c.At, UpdatedAt: c.At}
	if token, err := s.Token(c.Token); err == nil {
		t.User = token.User
	} else if c.Token != "" || c.Details == nil {
		return Outcome{}, err
	}
	if _, err := s.Task(c.ID); err == nil {
		return Outcome{}, errUnchanged
	}
	limit := formerMaxRunningTasks
	if s.Supports(cluster.LevelTaskResults) {
		given := cmp.Or(c.Details, &cluster.TaskDetails{})
		t.Details = &cluster.TaskDetails{Title: oneLine(given.Title), Locks: given.Locks, Uploads: given.Uploads}
		limit = maxRunningTasks
	}
	if err := c.check(s, &t, limit); err != nil {
		return Outcome{}, err
	}
	d.PutTask(t)
	return Outcome{}, nil
}

// check refuses t if its user has limit tasks in progress, or if it must not wait for an earlier one.
func (c StartTask) check(s *cluster.State, t *cluster.Task, limit int) error {
	running := 0
	for other := range s.Tasks() {
		if other.State == cluster.TaskRunning && other.CreatedBy == c.Actor {
			running++
		}
	}
	if running >= limit {
		return cluster.Conflict("task", "the task was not started").
			Because("you already have %d tasks in progress", running).WithDetails("wait for one, or cancel it", "paas tasks")
	}
	replaces := func(l cluster.TaskLock) bool { return !l.Shared && t.Needs(l) }
	for _, first := range s.TasksAhead(t) {
		if c.NoWait && first.CancelledBy == "" && slices.ContainsFunc(first.Details.Locks, replaces) {
			return cluster.Conflict("volume_used", "nothing was changed").Because("%s is in progress", first.Label()).
				WithFixes(first.ID.WatchOrCancel()...)
		}
	}
	return nil
}

// AdvanceTask begins an attempt at Step. With End, it ends the task instead, replaces its Data, and removes the oldest
// ended tasks. A task that has ended, or is beyond Step, does not change.
type AdvanceTask struct {
	By
	ID   cluster.TaskID
	Step int
	End  cluster.TaskState
	Data cluster.Secret
	// Checkpoint is stored with the step's results, and begins no attempt.
	Checkpoint []byte `cbor:",omitempty"`
	// Discard removes a task that was refused, so that bad input does not push a real result out of the history.
	Discard bool `cbor:",omitempty"`
}

func (c AdvanceTask) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Task(c.ID)
	if err != nil || found.State != cluster.TaskRunning || c.Step < found.Step {
		return Outcome{}, cmp.Or(err, errUnchanged)
	}
	t := *found
	t.UpdatedAt = c.At
	if c.Step > t.Step {
		t.Step, t.Attempts = c.Step, 0
		t = withDetails(t, func(x *cluster.TaskDetails) { x.Results = cluster.StepResults{} })
	}
	switch {
	case c.Discard:
		d.RemoveTask(c.ID)
		return Outcome{}, nil
	case c.End != "":
		t.State, t.Data, t.Details = c.End, c.Data, nil
		pruneTasks(d, keptTasks-1)
	case len(c.Checkpoint) > 0:
		t = withDetails(t, func(x *cluster.TaskDetails) { x.Results.Checkpoint = c.Checkpoint })
	default:
		t.Attempts++
	}
	d.PutTask(t)
	return Outcome{}, nil
}

func pruneTasks(d *cluster.Draft, keep int) {
	ended := slices.DeleteFunc(slices.Collect(d.State().Tasks()), func(t *cluster.Task) bool { return t.State == cluster.TaskRunning })
	slices.SortStableFunc(ended, func(a, b *cluster.Task) int { return b.UpdatedAt.Compare(a.UpdatedAt) })
	for _, t := range ended[min(keep, len(ended)):] {
		d.RemoveTask(t.ID)
	}
}

// CancelTask asks the leader to stop a task. The task of another user requires the cluster-wide developer role.
type CancelTask struct {
	By
	ID cluster.TaskID
	// Interrupt lets the rollouts continue that have started. A later command without it cancels those too.
	Interrupt bool `cbor:",omitempty"`
}

func (c CancelTask) authorize(p permission) error {
	user, token := p.caller.Credential()
	switch t, err := p.state.Task(c.ID); {
	case err == nil && token != "" && t.Token == token:
		return nil
	case p.caller.Restriction() != "":
		return p.caller.Restriction().Refusal("cancel the tasks of others")
	case err == nil && user != "" && t.User == user:
		return nil
	}
	return p.needDeveloper("")
}

func (c CancelTask) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Task(c.ID)
	switch {
	case err != nil:
		return Outcome{}, err
	case found.CancelledBy != "" && (c.Interrupt || !found.OwnDetails().Interrupted):
		return Outcome{}, errUnchanged
	case found.State != cluster.TaskRunning:
		return Outcome{}, cluster.Conflict("ended", "the task cannot be cancelled").Because("it has already %s", found.State)
	}
	t := withDetails(*found, func(x *cluster.TaskDetails) { x.Interrupted = c.Interrupt })
	t.CancelledBy = c.Actor
	d.PutTask(t)
	return Outcome{}, nil
}
