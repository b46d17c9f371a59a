package command

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"time"

	"paas/cluster"
)

// StartRun places a run of a job, or a detached one-off command, on a node. It is refused if Release is not current, if
// the job is stopped or has as many runs as it may, or if the node cannot take the run. The job's schedule is not
// affected.
type StartRun struct {
	By
	App     cluster.AppName
	Type    cluster.ProcessType
	Release cluster.ReleaseVersion
	Node    cluster.NodeID
	// Number names the run. For a job it must follow JobState.Runs.
	Number int
	// Command is the encrypted one-off command; nil for a job. Program describes it for the audit log.
	Command *cluster.Secret `cbor:",omitempty"`
	Program string          `cbor:",omitempty"`
}

func (c StartRun) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	s := d.State()
	at := cluster.Placement{App: c.App, Type: c.Type, Slot: c.Number, Release: c.Release, Node: c.Node}
	run := cluster.Run{Due: c.At.Truncate(time.Second), By: c.Actor, Command: c.Command}
	if c.Command != nil {
		if err := CheckOneOff(s, c.App); err != nil {
			return Outcome{}, err
		}
		if c.numberTaken(s) || c.Type != cluster.ProcessRun || c.Number < 1 || c.Release != app.Current || !takesRun(s, at) {
			return Outcome{}, runOutdated()
		}
		c.event(d, cluster.Event{Action: "run.started", App: c.App, Target: placeRun(c.By, d, at, run),
			Text: fmt.Sprintf("%s in %s.%d", c.Program, c.Type, c.Number), Args: cluster.EventSubject{Program: c.Program}.Args()})
		return Outcome{}, nil
	}
	if err := CheckJobStart(s, &app, c.Type); err != nil {
		return Outcome{}, err
	}
	job := app.Jobs[c.Type]
	if c.Number != job.Runs+1 || c.Release != app.Current || !takesJob(s, load{}, at) {
		return Outcome{}, runOutdated()
	}
	job.Runs, job.SkippedSince = c.Number, time.Time{}
	putJob(d, c.App, c.Type, job)
	name := placeRun(c.By, d, at, run)
	c.event(d, cluster.Event{Action: "job.started", App: c.App, Target: name, Text: name + " started manually",
		Args: cluster.EventSubject{Process: c.Type}.Args()})
	return Outcome{}, nil
}

// numberTaken reports whether another one-off command has c's number. Older servers ignore those that have ended.
func (c StartRun) numberTaken(s *cluster.State) bool {
	runs := slices.Collect(s.RunsOf(c.App))
	if !s.Supports(cluster.LevelRunNumbers) {
		runs = s.ActiveRuns(c.App, c.Type)
	}
	return slices.ContainsFunc(runs, func(a *cluster.Allocation) bool { return a.Type == c.Type && a.Slot == c.Number })
}

func runOutdated() error {
	return cluster.Conflict("run_outdated", "the run was not started").
		Because("the app or the node changed at the same moment").WithHint("try again")
}

// CheckJobStart returns the reason why a job cannot start another run now, or nil.
func CheckJobStart(s *cluster.State, app *cluster.App, t cluster.ProcessType) error {
	job, err := s.Job(app, t)
	if err != nil {
		return err
	}
	if app.Stops(t) {
		return cluster.Conflict("job_stopped", "job %s was not started", t).Because("it is stopped").
			WithFixes(s.StartFix(app, cluster.NewFix("resume it", "paas ps start %s -a %s", t, app.Name), t))
	}
	if active := s.ActiveRuns(app.Name, t); len(active) >= job.MaxRuns() {
		return cluster.Conflict("job_running", "job %s was not started", t).Because("%s is still running", active[0].Instance()).
			WithFix("wait for it, or stop it", "paas jobs cancel %s -a %s", active[0].Instance(), app.Name)
	}
	return nil
}

// takesRun reports whether the node of p can run its release once. An older agent would restart a run like a replica.
func takesRun(s *cluster.State, p cluster.Placement) bool {
	r, err := s.Release(p.App, p.Release)
	if err != nil {
		return false
	}
	n, err := s.Node(p.Node)
	if err != nil || !n.Schedulable() || !n.Supports(cluster.LevelDelivery) {
		return false
	}
	_, runs := r.ImageFor(n.Arch)
	return runs
}

// takesJob is like takesRun, and also checks the job's constraints and volumes, and reserves its resources in l.
func takesJob(s *cluster.State, l load, p cluster.Placement) bool {
	if !takesRun(s, p) || !mountable(s, p) {
		return false
	}
	r, _ := s.Release(p.App, p.Release) // takesRun has found both
	n, _ := s.Node(p.Node)
	process := r.Processes[p.Type]
	return process.RefusedBy(n) == nil && l.reserve(s, p.Node, s.Settings().Reserves(process))
}

// placeRun makes the allocation of a run and returns its name.
func placeRun(b By, d *cluster.Draft, p cluster.Placement, run cluster.Run) string {
	index := d.State().Index()
	a := cluster.Allocation{
		ID:  cluster.AllocationID(fmt.Sprintf("a-%d", d.NextSequence())),
		App: p.App, Type: p.Type, Slot: p.Slot, Attempt: 1, Release: p.Release, Node: p.Node, CreatedAt: b.At, Run: &run,
		Desired: cluster.DesiredRun, DesiredIndex: index, DesiredAt: b.At, ObservedIndex: index,
	}
	if run.Command == nil {
		a.Mounts = mount(d, p)
		for _, v := range d.State().AttachedTo(p.App, p.Type) {
			d.HandOver(v)
		}
	}
	d.PutAllocation(a)
	return a.Instance()
}

func putJob(d *cluster.Draft, name cluster.AppName, t cluster.ProcessType, job cluster.JobState) {
	if found, err := d.State().App(name); err == nil {
		app := *found
		app.Jobs = cluster.CloneConfig(app.Jobs)
		app.Jobs[t] = job
		d.PutApp(app)
	}
}

// StopRun stops a run of a job or a detached one-off command. A run that has ended is unchanged.
type StopRun struct {
	By
	ID cluster.AllocationID
}

func (c StopRun) apply(d *cluster.Draft) (Outcome, error) {
	found, err := d.State().Allocation(c.ID)
	if err != nil || found.Run == nil || found.Desired == cluster.DesiredStop || !found.Live() {
		return Outcome{}, errUnchanged
	}
	a := *found
	a.Desired, a.DesiredIndex, a.DesiredAt = cluster.DesiredStop, d.State().Index(), c.At
	d.PutAllocation(a)
	c.event(d, cluster.Event{Action: "run.stopping", App: a.App, Target: a.Instance(), Text: "stopping " + a.Instance()})
	return Outcome{}, nil
}

// fire applies the decisions about due times and returns their number. A run is placed in the same step that moves
// LastDue, so no due time runs twice.
func (c ApplyPlan) fire(d *cluster.Draft) (fired int) {
	if len(c.Plan.Fires) == 0 {
		return 0
	}
	reserved := load{}
	for _, f := range c.Plan.Fires {
		s := d.State()
		app, err := liveApp(d, f.App)
		job, exists := app.Jobs[f.Type]
		if err == nil && exists && f.Rewinds != nil && f.Rewinds.Equal(job.LastDue) {
			c.rewind(d, f, job)
			fired++
		}
		if err != nil || !exists || f.Rewinds != nil || f.Release != app.Current || !f.Due.After(job.LastDue) {
			continue
		}
		at := cluster.Placement{App: f.App, Type: f.Type, Slot: job.Runs + 1, Release: f.Release, Node: f.Node}
		if f.Node != "" && (CheckJobStart(s, &app, f.Type) != nil || !takesJob(s, reserved, at)) {
			continue
		}
		if f.Missed != nil && f.Missed.Due.After(job.LastDue) {
			job = skipRun(c.By, job, f.Missed.Due, f.Missed.Reason)
		}
		job.LastDue = f.Due
		if f.Node != "" {
			job.Runs, job.SkippedSince = at.Slot, time.Time{}
			placeRun(c.By, d, at, cluster.Run{Due: f.Due})
		} else if f.Skipped != "" {
			job = skipRun(c.By, job, f.Due, f.Skipped)
		}
		putJob(d, f.App, f.Type, job)
		fired++
	}
	return fired
}

func (c ApplyPlan) rewind(d *cluster.Draft, f cluster.Fire, job cluster.JobState) {
	c.record(d, cluster.Event{Action: "job.rescheduled", App: f.App, Target: string(f.Type)},
		job.LastDue.UTC().Format(time.DateTime), f.Type)
	job.LastDue, job.SkippedSince = f.Due, time.Time{}
	putJob(d, f.App, f.Type, job)
}

func skipRun(b By, job cluster.JobState, due time.Time, reason string) cluster.JobState {
	if job.SkippedSince.IsZero() {
		job.SkippedSince = due
	}
	return job.Record(cluster.RunResult{Due: due, Status: cluster.RunSkipped, Reason: oneLine(reason), RecordedAt: b.At})
}

// finishRuns records the results of runs and returns their number. A run that may still be alive on a member is
// abandoned and stays in the state, so that it keeps its volumes and its node can still report the result.
func (c ApplyPlan) finishRuns(d *cluster.Draft) (finished int) {
	for _, id := range c.Plan.Finish {
		found, err := d.State().Allocation(id)
		if err != nil || found.Run == nil {
			continue
		}
		result := found.Result()
		if found.Live() {
			result.Status, result.Reason = cluster.RunUnknown, "did not finish: its node reported no result"
		}
		switch _, removed := d.State().Node(found.Node); {
		case !found.Live() || removed != nil:
			d.RemoveAllocation(found)
		case found.Run.Abandoned:
			continue
		default:
			a, run := *found, *found.Run
			a.Run, run.Abandoned = &run, true
			a.Desired, a.DesiredIndex, a.DesiredAt = cluster.DesiredStop, d.State().Index(), c.At
			d.PutAllocation(a)
		}
		recordResult(c.By, d, found, result)
		finished++
	}
	return finished
}

// recordResult adds a result to its job's history. Only changes between success and failure are events, because a
// frequent job would displace the audit log.
func recordResult(b By, d *cluster.Draft, a *cluster.Allocation, r cluster.RunResult) {
	e := cluster.Event{Action: "run.ended", App: a.App, Target: r.Instance, Text: r.Instance + " " + r.Reason}
	app, err := d.State().App(a.App)
	if err != nil {
		return
	}
	if !a.IsJobRun() {
		if !a.Run.Abandoned {
			e.Args = cluster.EventArgs{Reason: r.Reason, Result: r.Status}
			b.event(d, e)
		}
		return
	}
	job, exists := app.Jobs[a.Type]
	if a.Run.Abandoned && !slices.ContainsFunc(job.Results, func(o cluster.RunResult) bool { return o.ID == r.ID }) {
		return // its entry has left the history
	}
	last := job.LastOutcome()
	e.Args.About.Process = a.Type
	switch failing := last != nil && last.Status.Failure(); {
	case r.Status.Failure() && !failing:
		e.Action = "job.failed"
		b.event(d, e)
	case r.Status == cluster.RunSucceeded && failing:
		e.Action = "job.recovered"
		b.event(d, e)
	}
	r.RecordedAt = b.At
	if exists {
		putJob(d, a.App, a.Type, job.Record(r))
	}
}

// adoptJobs updates app.Jobs for the release that has just become current. A new or changed schedule starts now. New
// jobs of a stopped app are stopped, too.
func adoptJobs(b By, s *cluster.State, app *cluster.App, previous cluster.ReleaseVersion) {
	r, err := s.Release(app.Name, app.Current)
	if err != nil {
		return
	}
	old, stopped := app.Jobs, allStopped(s, app, previous)
	app.Jobs = nil
	for t, p := range r.Processes { // each type once: order does not matter
		if p.Job == nil {
			continue
		}
		job := old[t]
		if schedule := p.Job.Cron + " " + p.Job.Timezone; job.Schedule != schedule {
			job = restartSchedule(b, job)
			job.Schedule = schedule
		}
		app.Jobs = cluster.CloneConfig(app.Jobs)
		app.Jobs[t] = job
		if stopped && !app.Stops(t) {
			app.Stopped = slices.Sorted(slices.Values(append(slices.Clone(app.Stopped), t)))
		}
	}
}

// allStopped reports whether all process types of a release are stopped.
func allStopped(s *cluster.State, app *cluster.App, v cluster.ReleaseVersion) bool {
	r, err := s.Release(app.Name, v)
	if err != nil {
		return false
	}
	for t := range r.Processes { // any of them: order does not matter
		if t != cluster.ProcessRelease && !app.Stops(t) {
			return false
		}
	}
	return len(app.Stopped) > 0
}

// resumeJobs makes the jobs among types continue with their next due time.
func resumeJobs(b By, app *cluster.App, types []cluster.ProcessType) {
	for _, t := range types {
		if job, ok := app.Jobs[t]; ok {
			app.Jobs = cluster.CloneConfig(app.Jobs)
			app.Jobs[t] = restartSchedule(b, job)
		}
	}
}

func restartSchedule(b By, job cluster.JobState) cluster.JobState {
	job.SkippedSince = (time.Time{})
	if b.At.After(job.LastDue) {
		job.LastDue = b.At
	}
	return job
}

// SetJob adds, replaces or removes a job that the app's source does not have. It makes a release from the current one,
// with a deployment that keeps the replicas. It is refused before the first release, and for a process type of the source.
type SetJob struct {
	By
	App  cluster.AppName
	Name cluster.ProcessType
	// Job is nil to remove the job.
	Job *cluster.ManualJob
}

func (c SetJob) apply(d *cluster.Draft) (Outcome, error) {
	const refusal = "the job was not changed"
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if err := cmp.Or(app.NoService(refusal), app.NoChild(refusal), c.Name.Validate(), noActiveDeployment(d, c.App)); err != nil {
		return Outcome{}, err
	}
	current, err := d.State().Release(c.App, app.Current)
	if err != nil {
		return Outcome{}, cluster.Conflict("job", refusal).Because("%s has no release yet", c.App).WithHint("deploy the app first")
	}
	old, exists := current.Processes[c.Name]
	next := *current
	next.Processes, next.RollbackOf = cluster.CloneConfig(current.Processes), 0
	event := cluster.Event{App: c.App, Target: string(c.Name)}
	switch {
	case exists && old.ManualJob() == nil:
		return Outcome{}, cluster.Conflict("job", refusal).Because("the app's source defines the process type %s", c.Name).
			WithHint("change it there and deploy, or choose another name")
	case c.Job == nil && !exists:
		return Outcome{}, cluster.NotFound("job", "%s has no job %s", c.App, c.Name).WithFix("list its jobs", "paas jobs")
	case c.Job == nil:
		delete(next.Processes, c.Name)
		next.Description, event.Action, event.Text = "Remove job "+string(c.Name), "job.removed", "removed job "+string(c.Name)
	case len(c.Job.Command) == 0:
		return Outcome{}, cluster.Invalid("job", refusal).Because("it has no command")
	case exists && reflect.DeepEqual(old.ManualJob(), c.jobSetBy(d, old.ManualJob().SetBy)):
		return Outcome{}, errUnchanged
	default:
		if !exists {
			old = current.JobProcess()
		}
		next.Processes[c.Name] = old.With(cluster.ManualSettings{Job: c.jobSetBy(d, c.Actor)})
		next.Description, event.Action, event.Text = "Set job "+string(c.Name), "job.set", "set job "+string(c.Name)
	}
	if err := cluster.ValidateProcesses(next.Processes); err != nil {
		return Outcome{}, err
	}
	c.event(d, event)
	return releaseInPlace(c.By, d, &app, current, next)
}

// jobSetBy returns a copy of the job that names its author.
func (c SetJob) jobSetBy(d *cluster.Draft, actor string) *cluster.ManualJob {
	job := *c.Job
	if d.State().Supports(cluster.LevelOrigins) {
		job.SetBy = actor
	}
	return &job
}
