package command

import (
	"cmp"
	"slices"

	"paas/cluster"
)

const (
	// maxRunningTasks limits the tasks of one user that have not ended.
	maxRunningTasks = 10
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
}

func (c StartTask) authorize(p permission) error {
	if _, token := p.caller.Credential(); token == "" || token != c.Token {
		return errPlatformOnly()
	}
	return nil
}

func (c StartTask) apply(d *cluster.Draft) (Outcome, error) {
	token, err := d.State().Token(c.Token)
	if err != nil {
		return Outcome{}, err
	}
	running := 0
	for t := range d.State().Tasks() {
		if t.ID == c.ID {
			return Outcome{}, errUnchanged
		}
		if t.State == cluster.TaskRunning && t.CreatedBy == c.Actor {
			running++
		}
	}
	if running >= maxRunningTasks {
		return Outcome{}, cluster.Conflict("task", "the task was not started").
			Because("you already have %d tasks in progress", running).WithHint("wait for one, or cancel it")
	}
	d.PutTask(cluster.Task{ID: c.ID, State: cluster.TaskRunning, Token: c.Token, User: token.User, Data: c.Data,
		Index: d.State().Index(), CreatedBy: c.Actor, CreatedAt: c.At, UpdatedAt: c.At})
	return Outcome{}, nil
}

// AdvanceTask begins an attempt at Step. With End, it ends the task instead, replaces its Data, and removes the oldest
// ended tasks. A task that has ended, or is beyond Step, does not change.
type AdvanceTask struct {
	By
	ID   cluster.TaskID
	Step int
	End  cluster.TaskState
	Data cluster.Secret
}

func (c AdvanceTask) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Task(c.ID)
	if err != nil || found.State != cluster.TaskRunning || c.Step < found.Step {
		return Outcome{}, cmp.Or(err, errUnchanged)
	}
	t := *found
	if t.UpdatedAt = c.At; c.Step > t.Step {
		t.Step, t.Attempts = c.Step, 0
	}
	if c.End == "" {
		t.Attempts++
	} else {
		t.State, t.Data = c.End, c.Data
		pruneTasks(d, keptTasks-1)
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
}

func (c CancelTask) authorize(p permission) error {
	user, token := p.caller.Credential()
	if t, err := p.state.Task(c.ID); err == nil && (t.Token == token || user != "" && t.User == user) {
		return nil
	}
	return p.needDeveloper("")
}

func (c CancelTask) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Task(c.ID)
	switch {
	case err != nil:
		return Outcome{}, err
	case found.CancelledBy != "":
		return Outcome{}, errUnchanged
	case found.State != cluster.TaskRunning:
		return Outcome{}, cluster.Conflict("ended", "the task cannot be cancelled").Because("it has already %s", found.State)
	}
	t := *found
	t.CancelledBy = c.Actor
	d.PutTask(t)
	return Outcome{}, nil
}
