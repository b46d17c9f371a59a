package apitest

import (
	"cmp"
	"context"

	"paas/api"
	"paas/cluster"
)

// StartTask replaces Data.Task with a task that runs until a test ends it.
func (f *Fake) StartTask(ctx context.Context, in api.StartTask) (*api.TaskInfo, error) {
	t := api.TaskInfo{ID: "t1", State: cluster.TaskRunning, Notes: in.Notes, Output: []api.Progress{{Kind: api.ProgressStep, Text: "Starting"}}}
	for _, s := range in.Steps {
		info, _, _ := s.Describe()
		t.Steps = append(t.Steps, info)
	}
	return &t, cmp.Or(f.record(ctx, "StartTask", t.Steps), f.Update(func(d *Data) error { d.Task = t; return nil }))
}

func (f *Fake) Task(ctx context.Context, id cluster.TaskID) (*api.TaskInfo, error) {
	return new(f.Snapshot().Task), f.record(ctx, "Task", id)
}
