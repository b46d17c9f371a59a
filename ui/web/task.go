package web

import (
	"context"
	"time"

	"paas/api"
)

// StartTask starts long work, such as a deployment or a restore, and returns the URL of its page.
func (v *Visit) StartTask(ctx context.Context, notes []string, steps ...api.TaskStep) (string, error) {
	t, err := v.API.StartTask(ctx, api.StartTask{Steps: steps, Notes: notes})
	if err != nil {
		return "", err
	}
	return "/tasks/" + string(t.ID), nil
}

// Task serves a form that starts one long operation on the app in the URL. read must change nothing.
func (s *Site) Task(pattern string, read func(context.Context, *Visit) (api.TaskStep, error)) {
	s.Action(pattern, func(ctx context.Context, v *Visit) (string, error) {
		step, err := read(ctx, v)
		if err != nil {
			return "", err
		}
		if step.Database == nil {
			step.App = v.AppName()
		}
		return v.StartTask(ctx, nil, step)
	})
}

// Begin makes a request that waits for its work, and returns when the server has refused it, has finished, or will finish by
// itself. accepted reports the last case.
func Begin(ctx context.Context, request func(context.Context) error, accepted func() bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- request(ctx) }()
	tick := time.NewTicker(ChangeWait)
	defer tick.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-tick.C:
			if accepted() {
				return nil
			}
		}
	}
}
