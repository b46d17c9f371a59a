package cluster

import (
	"iter"
	"time"

	"paas/cluster/radix"
)

// LevelTasks is the feature level that introduced tasks, and events for the start and the end of every copy.
const LevelTasks = 5

// TaskID identifies a task.
type TaskID string

// TaskState is the progress or the result of a task.
type TaskState string

// The states of a task.
const (
	TaskRunning   TaskState = "running"
	TaskSucceeded TaskState = "succeeded"
	TaskFailed    TaskState = "failed"
	TaskCancelled TaskState = "cancelled"
)

// Task is a sequence of long operations that the leader runs for a user, without a client.
type Task struct {
	ID    TaskID    `json:"id"`
	State TaskState `json:"state"`
	// Token gives the task its rights. User owns that token, and may be empty.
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
}

// Task returns a task, or an Error of KindNotFound.
func (s *State) Task(id TaskID) (*Task, error) {
	if t, ok := radix.Get(s.tasks, id); ok {
		return t, nil
	}
	return nil, NotFound("task", "task not found").Because("only the most recent tasks are kept").
		WithHint("see what it has changed: paas events")
}

// Tasks yields all tasks by ID.
func (s *State) Tasks() iter.Seq[*Task] { return radix.Values(s.tasks) }

// PutTask stores t, new or changed.
func (d *Draft) PutTask(t Task) { radix.Set(&d.s.tasks, t.ID, &t) }

// RemoveTask drops a task.
func (d *Draft) RemoveTask(id TaskID) { radix.Delete(&d.s.tasks, id) }

// TasksChanged reports whether a task was written.
func (d Diff) TasksChanged() bool { return d.Old.tasks != d.New.tasks }
