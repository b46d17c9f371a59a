package mcp

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
)

// patience is how long a tool waits for long work. Clients commonly give up on a call after 60 s.
const patience = 50 * time.Second

// The values of outcome.State.
const (
	stateSucceeded  = "succeeded"
	stateFailed     = "failed"
	stateInProgress = "in_progress"
)

// outcome is the result of a change so far.
type outcome struct {
	State      string                 `json:"state"`
	App        cluster.AppName        `json:"app,omitempty"`
	Build      cluster.BuildID        `json:"build,omitempty"`
	Deployment cluster.DeploymentID   `json:"deployment,omitempty"`
	Release    cluster.ReleaseVersion `json:"release,omitempty"`
	URL        string                 `json:"url,omitempty"`
	// Releases has the new release of each service of a project.
	Releases  map[string]cluster.ReleaseVersion `json:"releases,omitempty"`
	Rehearsal *api.RehearsalResult              `json:"rehearsal,omitempty"`
	Step      string                            `json:"step,omitempty"`
	Next      string                            `json:"next,omitempty"`
	Warnings  []string                          `json:"warnings,omitempty"`
	Error     *problem                          `json:"error,omitempty"`
	Fixes     []fix                             `json:"fixes,omitempty"`
	Log       []string                          `json:"untrusted_log,omitempty"`
}

// operation is a change that can outlast the call that began it. A build ends with its request, so this process keeps
// the request open.
type operation struct {
	apps   []cluster.AppName
	cancel context.CancelFunc
	done   chan struct{}

	mu      sync.Mutex
	outcome outcome  // guarded by mu
	output  []string // guarded by mu: the last lines of builds and commands
	err     error    // guarded by mu
}

// operations has those that are in progress, and the newest of each app.
type operations struct {
	mu  sync.Mutex
	all []*operation // guarded by mu; oldest first
}

func (o *operations) add(op *operation) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.all = append(slices.DeleteFunc(o.all, func(old *operation) bool { return old.ended() && slices.Equal(old.apps, op.apps) }), op)
}

// newest returns the last operation on an app, or nil.
func (o *operations) newest(app cluster.AppName) *operation {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, op := range slices.Backward(o.all) {
		if slices.Contains(op.apps, app) {
			return op
		}
	}
	return nil
}

// stop cancels all operations, and waits for them.
func (o *operations) stop() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, op := range o.all {
		op.cancel()
		<-op.done
	}
}

func (op *operation) ended() bool {
	select {
	case <-op.done:
		return true
	default:
		return false
	}
}

// wait returns when the operation or ctx ends.
func (op *operation) wait(ctx context.Context) {
	select {
	case <-op.done:
	case <-ctx.Done():
	}
}

func (op *operation) update(change func(*outcome)) {
	op.mu.Lock()
	defer op.mu.Unlock()
	change(&op.outcome)
}

// record notes what a change has made. res may be nil.
func (op *operation) record(res *api.DeployResult) {
	if res == nil || len(op.apps) > 1 { // the services of a project have several
		return
	}
	op.update(func(o *outcome) {
		o.Build, o.Deployment = cmp.Or(res.Build, o.Build), cmp.Or(res.Deployment, o.Deployment)
		o.Release, o.URL, o.Rehearsal = cmp.Or(res.Release, o.Release), cmp.Or(res.URL, o.URL), cmp.Or(res.Rehearsal, o.Rehearsal)
	})
}

func (op *operation) report(p api.Progress) {
	op.record(p.Result)
	op.update(func(o *outcome) {
		switch p.Kind {
		case api.ProgressStep:
			o.Step = p.Text
		case api.ProgressWarning:
			o.Warnings = append(o.Warnings, p.Text)
		case api.ProgressLine:
			if p.Transient || !p.Verbose {
				op.output = lastLines(append(op.output, p.Text))
			}
		case api.ProgressFailed:
			o.Log = p.Log
		}
	})
}

// snapshot returns the outcome so far, and the error of a failed operation.
func (s *server) snapshot(op *operation) (outcome, error) {
	op.mu.Lock()
	defer op.mu.Unlock()
	o := op.outcome
	o.Warnings = slices.Clone(o.Warnings)
	switch o.State {
	case stateInProgress:
		o.Next = fmt.Sprintf("it continues; call status with wait for app %s", cmp.Or(o.App, op.apps[0]))
	case stateFailed:
		o.Error = s.problemOf(op.err)
		if len(o.Log) == 0 {
			o.Log = op.output
		}
		o.Log = lastLines(o.Log)
	default:
		o.Step = ""
	}
	return o, op.err
}

// perform runs work on one or more apps, and waits for it for a while. A call that the client cancels ends the work.
func (s *server) perform(ctx context.Context, apps []cluster.AppName, work func(context.Context, *operation) error) (any, error) {
	working, cancel := context.WithCancel(context.WithoutCancel(ctx))
	op := &operation{apps: apps, cancel: cancel, done: make(chan struct{}), outcome: outcome{State: stateInProgress}}
	if len(apps) == 1 {
		op.outcome.App = apps[0]
	}
	s.operations.add(op)
	go func() {
		defer close(op.done)
		defer cancel()
		err := work(working, op)
		op.update(func(o *outcome) {
			o.State, op.err = stateSucceeded, err
			if err != nil {
				o.State = stateFailed
			}
		})
	}()
	waiting, stop := context.WithTimeout(ctx, patience)
	defer stop()
	op.wait(waiting)
	if ctx.Err() != nil {
		cancel()
		return nil, ctx.Err()
	}
	o, err := s.snapshot(op)
	s.complete(ctx, &o, err)
	return o, err
}

// complete adds what helps with the next step. The outcome is valid without it, so errors are ignored.
func (s *server) complete(ctx context.Context, o *outcome, failure error) {
	if o.App == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if kind := cluster.KindOf(failure); kind == cluster.KindBuildFailed || kind == cluster.KindRolloutFailed {
		if d, err := s.client.Diagnose(ctx, o.App); err == nil {
			o.Fixes = fixesOf(d)
		}
	}
	app, err := s.client.App(ctx, o.App)
	if err != nil || failure != nil {
		return
	}
	if o.State == stateInProgress && o.Build == "" && app.Build != nil && !app.Build.State.Ended() {
		o.Build = app.Build.ID
	}
	if waiting, _ := s.client.WaitingCode(ctx, app); waiting != nil {
		app.Warnings = append(app.Warnings, waiting.Fix().String())
	}
	for _, text := range app.Warnings {
		if !slices.Contains(o.Warnings, text) {
			o.Warnings = append(o.Warnings, text)
		}
	}
}
