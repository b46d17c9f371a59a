package command

import (
	"context"
	"sync"
	"time"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

const (
	// queueNoticeDelay is the delay before a queued change reports its blocker, and queuePollInterval the interval of
	// later checks.
	queueNoticeDelay  = 500 * time.Millisecond
	queuePollInterval = 2 * time.Second
)

// InTurn runs a change of an app's releases. The server serializes such changes and responds only when this one has its
// turn, so InTurn queries and prints the work ahead of it. From then on --timeout bounds the wait.
func (in *Invocation) InTurn(ctx context.Context,
	change func(context.Context) (*api.DeployResult, error)) (*api.DeployResult, error) {
	waiting, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	asking, answered := context.WithCancel(waiting)
	var telling sync.WaitGroup
	telling.Go(func() { in.reportQueue(asking, func() { cancel(api.ErrDetached) }) })
	res, err := change(waiting)
	answered()
	telling.Wait()
	if err != nil && context.Cause(waiting) == api.ErrDetached {
		return nil, display.TimedOut(in.Duration("timeout"), "the change to "+string(in.App)+" timed out in the queue and was not applied",
			"see the operation ahead of it: paas status -a "+string(in.App))
	}
	return res, err
}

// reportQueue prints the work ahead of a change until ctx ends. It calls giveUp if --timeout expires first.
func (in *Invocation) reportQueue(ctx context.Context, giveUp func()) {
	limit := time.NewTimer(in.Duration("timeout"))
	defer limit.Stop()
	var over <-chan time.Time // the timeout; set once other work is known to be ahead
	told := ""
	for pause := queueNoticeDelay; ; pause = queuePollInterval {
		select {
		case <-ctx.Done():
			return
		case <-over:
			giveUp()
			return
		case <-time.After(pause):
		}
		id, ahead := in.ahead(ctx)
		if id == "" || id == told || ctx.Err() != nil {
			continue
		}
		if told = id; in.Duration("timeout") > 0 {
			over = limit.C
		}
		in.Out.Notef("Another deployment is in progress; waiting for %s …\n  to cancel it: %s\n", format.OneLine(ahead.What),
			ahead.Cancel)
	}
}

// ahead returns the deployment that the app's next change has to wait for; id is "" if the server
// does not name one.
func (in *Invocation) ahead(ctx context.Context) (id string, wait cluster.Ahead) {
	if app, err := in.Client.App(ctx, in.App); err == nil && app.Deployment != nil {
		rel, err := in.Client.Release(ctx, in.App, app.Deployment.Release)
		if err != nil {
			rel = nil // the rest is known all the same
		}
		return string(app.Deployment.ID), app.Deployment.Ahead(rel, time.Now())
	}
	if list, err := in.Client.Builds(ctx, in.App); err == nil && len(list) > 0 && list[0].State == cluster.BuildRunning {
		return string(list[0].ID), list[0].Ahead(time.Now())
	}
	return "", cluster.Ahead{}
}
