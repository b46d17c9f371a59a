package servertest

import (
	"paas/api"
	"paas/cluster"
)

// StartTask starts a task as the given client, without waiting for it.
func (h *Host) StartTask(c *api.Client, steps ...api.TaskStep) cluster.TaskID {
	h.T.Helper()
	task, err := c.StartTask(h.T.Context(), api.StartTask{Steps: steps})
	if err != nil {
		h.T.Fatal(err)
	}
	return task.ID
}

// AwaitTask waits until a task has ended, also across elections.
func (h *Host) AwaitTask(id cluster.TaskID) (task *api.TaskInfo) {
	h.T.Helper()
	h.Await("the task ends", func() bool {
		task, _ = h.Client.Task(h.T.Context(), id) // fails during an election
		return task != nil && task.State != cluster.TaskRunning
	})
	return task
}

// WantTask waits until a task ends in a state. For TaskCancelled, it cancels the task first.
func (h *Host) WantTask(id cluster.TaskID, state cluster.TaskState) {
	h.T.Helper()
	if state == cluster.TaskCancelled {
		if err := h.Client.CancelTask(h.T.Context(), id); err != nil {
			h.T.Fatal(err)
		}
	}
	if task := h.AwaitTask(id); task.State != state {
		h.T.Fatalf("the task has %s, want %s: %v", task.State, state, task.Error)
	}
}

// RunTask runs one step to its end, and returns its error.
func (h *Host) RunTask(c *api.Client, step api.TaskStep) error {
	task, err := c.StartTask(h.T.Context(), api.StartTask{Steps: []api.TaskStep{step}})
	if err != nil {
		return err
	}
	if task = h.AwaitTask(task.ID); task.Error != nil {
		return task.Error
	}
	return nil
}
