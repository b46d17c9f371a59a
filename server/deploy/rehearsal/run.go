package rehearsal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// The error codes of rehearsals.
const (
	codeRefused = "rehearse"
	codeCommand = "rehearsal.command"
	codeNew     = "rehearsal.new"
	codeCurrent = "rehearsal.current"
	codeLock    = "rehearsal.lock"
)

// removalTime limits the wait for temporary apps to free their room.
const removalTime = 45 * time.Second

// run is one rehearsal.
type run struct {
	*Manager
	deploy.Rehearsal
	report *control.Report
	id     string
	parent *cluster.App
	// current is nil if the parent has no release to check.
	current *cluster.Release
	copies  []databaseCopy
	// app is the rehearsal app as it was created.
	app    *cluster.App
	result api.RehearsalResult
	// newBoot is the time that the new release took to become healthy, or nil.
	newBoot *time.Duration
}

// Rehearse is a deploy.RehearseFunc. The copies are gone when it returns a result, so that a rollout has their room.
func (m *Manager) Rehearse(ctx context.Context, report *control.Report, in deploy.Rehearsal) (*api.RehearsalResult, func(), error) {
	r := &run{Manager: m, Rehearsal: in, report: m.logged(report, in.Release.App), id: identity.NewID(),
		parent: in.State.LookupApp(in.Release.App)}
	end := m.use(r.id)
	term, _ := m.CurrentTerm()
	if term == nil {
		return nil, end, control.ErrNotLeading
	}
	by := m.CleanupBy(ctx) // the right to make the release was checked with its plan
	// Without the ID of the request, a resumed task does not take the restore of a copy for its own work.
	ctx, cancel := control.DuringTerm(control.AsPlatform(rest.WithRequest(ctx, "", "")), term)
	defer cancel()
	if err := r.prepare(ctx); err != nil {
		return nil, end, err
	}
	in.Started()
	defer report.Timed("rehearsal")()
	err := r.guarded(ctx, r.perform)
	recordErr := r.record(ctx, by, err)
	if err = cmp.Or(err, recordErr); err != nil {
		return nil, end, err
	}
	return &r.result, end, nil
}

// logged returns a report that also writes to the app's logs, because no client watches the deployments of a Git source.
func (m *Manager) logged(report *control.Report, app cluster.AppName) *control.Report {
	log := m.config.LogWriter([]string{"app", string(app), "process", "rehearsal", "source", string(cluster.LogSourceBuild)})
	return control.NewReport(func(p api.Progress) {
		_, _ = fmt.Fprintln(log, p.Text) // it cannot fail
		report.Send(p)
	})
}

// prepare makes all checks that need no copy, and then creates the rehearsal app.
func (r *run) prepare(ctx context.Context) (err error) {
	if !releaseplan.CanRehearse(r.Release) {
		return refused().Because("it has neither a release command nor a web process").WithHint("rehearse the app that migrates the database")
	}
	r.current, _ = r.State.Release(r.parent.Name, r.parent.Current) // nil before the first release
	if r.copies, err = r.chooseCopies(); err != nil {
		return err
	}
	r.report.Step("Rehearsing on a copy of %s", strings.Join(format.Strings(r.originals()), ", "))
	r.await(ctx, func(st *cluster.State) bool { return !r.hasLeftovers(st) && r.allConnected(st) })
	if err := r.placeCopies(ctx); err != nil {
		return err
	}
	child := cluster.Child{Parent: r.parent.Name,
		Rehearsal: &cluster.RehearsalRun{ID: r.id, Images: r.Release.Images(), Outbound: r.Outbound}}
	r.app, err = r.config.Copies.CreateApp(ctx, "rehearsal", child)
	return err
}

func (r *run) perform(ctx context.Context) error {
	if err := r.createCopies(ctx); err != nil {
		return err
	}
	if err := r.attachVolumes(ctx); err != nil {
		return err
	}
	r.countRows(ctx)
	// Some apps migrate when they start, so the locks and deletions of the new release count too.
	if err := r.withLockWatch(ctx, r.migrate); err != nil {
		return err
	}
	if err := r.checkLocks(); err != nil {
		return err
	}
	r.reportLostRows(ctx)
	if err := r.checkCurrent(ctx); err != nil {
		return err
	}
	return r.freeRoom(ctx)
}

// guarded calls work, and cancels it if the rehearsal app is destroyed, or if a copy is about to fill a disk.
func (r *run) guarded(ctx context.Context, work func(context.Context) error) error {
	var guard sync.WaitGroup
	defer guard.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	guard.Go(func() {
		for wait.Sleep(ctx, time.Second) == nil {
			if err := r.obstacle(); err != nil {
				cancel(err)
			}
		}
	})
	err := work(ctx)
	if err != nil { // an interruption says nothing about the release
		err = cmp.Or(r.obstacle(), err)
	}
	return cmp.Or(context.Cause(ctx), err)
}

// obstacle returns the reason why the rehearsal cannot continue, or nil.
func (r *run) obstacle() error {
	st, stopped := r.Store.State(), cluster.Conflict(codeRefused, "the rehearsal was stopped")
	if app := st.LookupApp(r.app.Name); app == nil || app.Destroying {
		return stopped.Because("%s was destroyed", r.app.Name)
	}
	return r.checkDisks(stopped)
}

// freeRoom stops the replica and destroys the copies. The app stays, because it keeps the images.
func (r *run) freeRoom(ctx context.Context) error {
	var commands []command.Command
	if last, err := r.Store.State().Release(r.app.Name, r.latest().Current); err == nil {
		commands = append(commands, command.Scale{By: r.By(ctx), App: r.app.Name,
			Quantities: map[cluster.ProcessType]int{releaseplan.ServingType(last): 0}})
	}
	for _, c := range r.copies {
		commands = append(commands, command.DestroyApp{By: r.By(ctx), Name: c.name})
	}
	if err := r.propose(ctx, commands...); err != nil {
		return err
	}
	r.await(ctx, func(st *cluster.State) bool {
		return len(st.Children(r.app.Name)) == 0 &&
			!slices.ContainsFunc(slices.Collect(st.AllocationsOf(r.app.Name)), (*cluster.Allocation).Live)
	})
	return nil
}

// record adds the result to the parent's events. failure is nil if the rehearsal has passed.
func (r *run) record(ctx context.Context, by command.By, failure error) error {
	by.At = time.Now().UTC()
	event := command.Audit{By: by, App: r.latest().Child.Parent, Action: "rehearsal.passed", Text: r.result.Summary()}
	if errors.Is(failure, context.Canceled) {
		event.Action, event.Text = "rehearsal.cancelled", "the rehearsal was cancelled"
	} else if failure != nil {
		event.Action, event.Text = "rehearsal.failed", control.ErrorLine(failure)
	}
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	_, err := r.Store.Propose(ctx, event)
	return err
}

// latest returns the newest record of the rehearsal app.
func (r *run) latest() *cluster.App {
	if app := r.Store.State().LookupApp(r.app.Name); app.Rehearsal() != nil {
		return app
	}
	return r.app
}

func (r *run) propose(ctx context.Context, commands ...command.Command) error {
	for _, c := range commands {
		if _, err := r.Store.Propose(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

// await waits until done returns true, or at most for removalTime.
func (r *run) await(ctx context.Context, done func(*cluster.State) bool) {
	ctx, cancel := context.WithTimeout(ctx, removalTime)
	defer cancel()
	for !done(r.Store.State()) && wait.Sleep(ctx, 100*time.Millisecond) == nil {
	}
}

// allConnected is false while nodes are still looking for a new leader.
func (r *run) allConnected(st *cluster.State) bool {
	for n := range st.Nodes() {
		if n.Apps && n.State == cluster.NodeUp && !r.config.Connected(n.ID) {
			return false
		}
	}
	return true
}

// hasLeftovers reports whether a rehearsal that has ended may still take room. Its apps go before their volumes.
func (r *run) hasLeftovers(st *cluster.State) bool {
	for a := range st.Apps() {
		if a.Rehearsal() != nil && !r.uses(a) || a.Destroying && st.IsRehearsalCopy(a) {
			return true
		}
	}
	for v := range st.Volumes() {
		if v.Destroyed && st.LookupApp(v.App) == nil && r.config.Connected(v.Node) {
			return true
		}
	}
	return false
}

func refused() *cluster.Error {
	return cluster.Conflict(codeRefused, "the release cannot be rehearsed")
}

func failed(code, what string) *cluster.Error {
	return cluster.Errorf(cluster.KindRolloutFailed, code, "%s in the rehearsal; nothing was released", what)
}
