package deploy

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/control/appcache"
	"paas/server/fleet"
	"paas/store/command"
)

const (
	codeReleaseFailed      = "release.failed"
	codeReleaseInterrupted = "release.interrupted"
	// releaseTime bounds a release command; a migration that needs longer is not
	// one to block deploys with.
	releaseTime = time.Hour
	// reachTime is how long an agent may need to come back: its lease and a reconnect. Each node of the cluster adds
	// reachPerNode, because leases are longer in a large cluster, and all agents reconnect after an election.
	reachTime    = 2 * mesh.NodeLease
	reachPerNode = 30 * time.Millisecond
	// placeTries is how many nodes may be lost one after the other.
	placeTries = 3
	// recordTries is how often the result of a command is proposed.
	recordTries = 30
)

// releaser runs the release command of each deployment at most once, on any node. It commits BeginCommand first, so that no
// later leader runs the command again.
type releaser struct {
	*Deployer
	assign  *fleet.Assigner
	oneOffs *fleet.OneOffs
	node    func(cluster.NodeID) (mesh.NodeCalls, error)
	mark    MarkFunc // may be nil

	blockers BlockersFunc // may be nil
}

// MarkFunc returns the current restore points of an app's databases.
type MarkFunc func(context.Context, cluster.AppName) []cluster.DataPoint

// MarkDataWith makes deployments record the result of mark before their release command. Call it before the loops run.
// It is not part of Config, because databases need the Deployer.
func (d *Deployer) MarkDataWith(mark MarkFunc) { d.releaser.mark = mark }

// Run runs the commands of releasing deployments while this server leads.
func (r *releaser) Run(ctx context.Context) error {
	var g errgroup.Group
	running := map[cluster.DeploymentID]context.CancelFunc{}
	ended := make(chan cluster.DeploymentID) // sent by each command's goroutine, once
	defer func() { _ = g.Wait() }()          // the commands report to the state, not here
	apps := appcache.New(awaitsRelease)
	for {
		st := r.Store.State()
		want := releasing(apps, st)
		for id, cancel := range running {
			if want[id] == nil {
				cancel() // the deployment was cancelled or its app destroyed
			}
		}
		for id, x := range want {
			if running[id] != nil {
				continue
			}
			job, cancel := context.WithTimeout(ctx, releaseTime)
			running[id] = cancel
			g.Go(func() error {
				defer cancel()
				r.runAndRecord(job, x)
				select {
				case ended <- id:
				case <-ctx.Done():
				}
				return nil
			})
		}
		select {
		case <-r.Store.Changed(st.Index()):
		case id := <-ended:
			delete(running, id)
			// If the command could not begin, or its result was not stored, wait before the next pass.
			if releasing(apps, r.Store.State())[id] != nil && wait.Sleep(ctx, time.Second) != nil {
				return nil
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// awaitsRelease returns the app's deployment if its release command has to run.
func awaitsRelease(st *cluster.State, app *cluster.App) (*cluster.Deployment, bool) {
	x := st.ActiveDeployment(app.Name)
	return x, !app.Destroying && x != nil && x.State == cluster.DeploymentReleasing
}

// releasing returns the deployments whose release command is due. apps caches awaitsRelease.
func releasing(apps *appcache.Cache[*cluster.Deployment], st *cluster.State) map[cluster.DeploymentID]*cluster.Deployment {
	out := map[cluster.DeploymentID]*cluster.Deployment{}
	for x := range apps.Values(st) {
		out[x.ID] = x
	}
	return out
}

// runAndRecord runs one command and records its result.
func (r *releaser) runAndRecord(ctx context.Context, x *cluster.Deployment) {
	begun, failure := r.begin(ctx, x)
	if begun {
		failure = r.attempt(ctx, x)
	} else if failure == nil {
		return // Run or the next leader tries again, if the command is still due
	}
	if ctx.Err() != nil && failure != nil && failure.Code != codeReleaseInterrupted {
		if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return // a cancellation is in the state already, and a new leader sees CommandAt
		}
		failure.Message = fmt.Sprintf("the release command timed out after %s", releaseTime)
	}
	update := cluster.DeploymentUpdate{ID: x.ID, State: cluster.DeploymentRolling}
	if failure != nil {
		update.State, update.Failure = cluster.DeploymentFailed, failure
	}
	// Without its result, the command would count as interrupted, although it may have migrated the database.
	for range recordTries {
		err := r.record(ctx, update)
		if err == nil {
			return
		}
		r.Log.Warn("failed to record the result of a release command", "app", string(x.App), "deployment", string(x.ID), "err", err)
		if wait.Sleep(ctx, time.Second) != nil {
			return
		}
	}
}

// record commits an update, even if ctx has ended.
func (r *releaser) record(ctx context.Context, update cluster.DeploymentUpdate) error {
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	plan := cluster.Plan{Index: r.Store.State().Index(), Deployments: []cluster.DeploymentUpdate{update}}
	_, err := r.Store.Propose(ctx, command.ApplyPlan{By: control.Platform(), Plan: plan})
	return err
}

// begin commits BeginCommand. It returns a failure if the command had already begun, and false and nil if the caller should
// try again.
func (r *releaser) begin(ctx context.Context, x *cluster.Deployment) (begun bool, failure *cluster.Failure) {
	interrupted := &cluster.Failure{Code: codeReleaseInterrupted, Instance: "release.1",
		Message: "the release command was interrupted: its server stopped or lost leadership"}
	if !x.CommandAt.IsZero() {
		return false, interrupted
	}
	if command.CheckReleaseCommand(r.Store.State(), x.App) != nil {
		return false, nil // Run tries again
	}
	var points []cluster.DataPoint
	if r.mark != nil {
		points = r.mark(ctx, x.App)
	}
	_, err := r.Store.Propose(ctx, command.BeginCommand{By: control.Platform(), Deployment: x.ID, Data: points})
	if cluster.HasCode(err, command.CodeCommandBegun) {
		return false, interrupted
	}
	return err == nil, nil
}

// attempt runs the command, which was begun; nil means that it succeeded.
func (r *releaser) attempt(ctx context.Context, x *cluster.Deployment) *cluster.Failure {
	fail := func(code, format string, args ...any) *cluster.Failure {
		return &cluster.Failure{Code: code, Message: fmt.Sprintf(format, args...), Instance: "release.1"}
	}
	log, err := r.logs.create(releaseLogName(x.ID), "app", string(x.App), "process", "release", "release", x.Release.String())
	if errors.Is(err, fs.ErrExist) { // begun by an older version of paas, which did not set CommandAt
		return fail(codeReleaseInterrupted, "the release command was interrupted by a server restart")
	}
	if err != nil {
		r.Log.Error("log of a release command cannot be written", "app", string(x.App), "err", err)
		return fail(codeReleaseFailed, "the release command was not run: the server cannot write its log")
	}
	defer log.Close()
	rel, err := r.Store.State().Release(x.App, x.Release)
	if err != nil {
		return fail(codeReleaseFailed, "the release command was not run: %s", control.ErrorLine(err))
	}
	in, node, calls, end, err := r.place(ctx, oneOff{rel, cluster.ProcessRelease, rel.Processes[cluster.ProcessRelease]})
	if err != nil {
		return fail(codeReleaseFailed, "the release command was not run: %s", control.ErrorLine(err))
	}
	in.Assignment.ID = cluster.AllocationID("release-" + string(x.ID))
	defer end()
	stop := r.blockers.report(ctx, x.App, log)
	code, err := calls.Run(ctx, *in, &control.OutputTerminal{Out: log})
	stop()
	f := fail(codeReleaseFailed, "the release command exited with code %d", code)
	f.Node, f.ExitCode = node, code
	switch {
	case cluster.KindOf(err) == cluster.KindUnavailable: // it may go on, or be done
		f.Code, f.Message = codeReleaseInterrupted, "the result of the release command is unknown: "+control.ErrorLine(err)
	case err != nil:
		f.Message = "the release command did not finish: " + control.ErrorLine(err)
	case code == 0:
		return nil
	}
	return f
}
