package cluster

import (
	"cmp"
	"fmt"
	"iter"
	"time"

	"paas/cluster/radix"
)

// TaskID identifies a task.
type TaskID string

// WatchOrCancel returns the fixes for a task that may be in progress.
func (id TaskID) WatchOrCancel() Fixes {
	return Fixes{NewFix("follow it", "paas tasks watch %s", id)}.Or(NewFix("cancel it", "paas tasks cancel %s", id))
}

// TaskState is the progress or the result of a task.
type TaskState string

// The states of a task.
const (
	TaskRunning   TaskState = "running"
	TaskSucceeded TaskState = "succeeded"
	TaskFailed    TaskState = "failed"
	TaskCancelled TaskState = "cancelled"
)

// Task is a sequence of long operations that the leader runs without a client.
type Task struct {
	ID    TaskID    `json:"id"`
	State TaskState `json:"state"`
	// Token gives the task its rights, and is empty for a task of paas itself. User owns that token, and may be empty.
	Token TokenID  `json:"token"`
	User  UserName `json:"user,omitempty"`
	// Data has the steps and the result. It is encrypted, because both can contain secrets.
	Data Secret `json:"data"`
	// Step is the index of the current step, and Attempts counts the leaders that have begun it.
	Step     int `json:"step"`
	Attempts int `json:"attempts"`
	// Index is the Raft index at which the task was created.
	Index uint64 `json:"index"`
	// CancelledBy is set as soon as a user asks to cancel the task.
	CancelledBy string    `json:"cancelled_by,omitempty"`
	CreatedBy   string    `json:"created_by"`
	CreatedAt   time.Time `json:"created_at"`
	UpdatedAt   time.Time `json:"updated_at"`

	// Details is nil below LevelTaskResults, and once the task has ended.
	Details *TaskDetails `json:"details,omitempty"`
}

// TaskDetails is what the store knows about a task in progress.
type TaskDetails struct {
	// Title describes the task, as in "restore volume data of blog".
	Title string     `json:"title,omitempty"`
	Locks []TaskLock `json:"locks,omitempty"`
	// Uploads names the files that the servers keep for the task.
	Uploads []string `json:"uploads,omitempty"`
	// Token is a copy of the task's token without its hash, once a sign-out or its expiry has removed that.
	Token *Token `json:"token,omitempty"`
	// Interrupted limits a cancellation to what Ctrl-C does: rollouts that have started continue.
	Interrupted bool `json:"interrupted,omitempty"`
	// Results are those of the current step. Read them with State.ResultsOf.
	Results StepResults `json:"results"`
}

// OwnDetails returns a shallow copy of t.Details, or the zero value.
func (t *Task) OwnDetails() TaskDetails { return *cmp.Or(t.Details, &TaskDetails{}) }

// StepID identifies the current step. It is the request ID of the step's commands.
func (t *Task) StepID() string { return fmt.Sprintf("%s-%d", t.ID, t.Step+1) }

// Label describes a task in progress for someone whose work it delays.
func (t *Task) Label() string {
	return fmt.Sprintf("task %s by %s (%s)", t.ID, t.CreatedBy, t.OwnDetails().Title)
}

// TokenOf returns the token whose rights a task has, or nil if it was revoked. A sign-out and an expiry do not count.
func (s *State) TokenOf(t *Task) *Token {
	if token, err := s.Token(t.Token); err == nil {
		return token
	}
	if kept := t.OwnDetails().Token; kept != nil {
		if _, err := s.Token(kept.Rule); err == nil || kept.Rule == "" {
			return kept
		}
	}
	return nil
}

// TaskAt returns the task whose current step has the given ID, or nil.
func (s *State) TaskAt(stepID string) *Task {
	for t := range s.Tasks() {
		if t.State == TaskRunning && t.StepID() == stepID {
			return t
		}
	}
	return nil
}

// Task returns a task, or an Error of KindNotFound.
func (s *State) Task(id TaskID) (*Task, error) {
	if t, ok := radix.Get(s.tasks, id); ok {
		return t, nil
	}
	return nil, NotFound("task", "task not found").Because("only the most recent tasks are kept").
		WithFix("list them", "paas tasks")
}

// Tasks yields all tasks by ID.
func (s *State) Tasks() iter.Seq[*Task] { return radix.Values(s.tasks) }

// PutTask stores t, new or changed.
func (d *Draft) PutTask(t Task) { radix.Set(&d.s.tasks, t.ID, &t) }

// RemoveTask drops a task.
func (d *Draft) RemoveTask(id TaskID) { radix.Delete(&d.s.tasks, id) }

// TasksChanged reports whether a task was written.
func (d Diff) TasksChanged() bool { return d.Old.tasks != d.New.tasks }

// Tasks yields the tasks that changed.
func (d Diff) Tasks() iter.Seq2[*Task, *Task] { return radix.Diff(d.Old.tasks, d.New.tasks) }
