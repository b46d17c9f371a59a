package scheduler

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/cron"
	"paas/cluster/format"
)

const (
	// skipAfter is the delay at which MissedFiresSkip drops a due time.
	skipAfter = 5 * time.Minute
	// reportDelay is the time that agents get to report their runs to a new leader.
	reportDelay = 10 * time.Second
	// abandonMargin is the time that an agent gets to report a run after its timeout and grace period.
	abandonMargin = time.Minute
)

// planJobs ends an app's runs and decides about its due times. schedules caches parsed schedules.
func (p *pass) planJobs(app *cluster.App, schedules map[cluster.Job]cron.Zoned) {
	if app.Destroying {
		return
	}
	for a := range p.state.RunsOf(app.Name) {
		p.watchRun(app, a)
	}
	if len(app.Jobs) == 0 || p.state.Temporary(app) {
		return
	}
	for _, t := range sortedKeys(app.Jobs) {
		job, err := p.state.Job(app, t)
		if err != nil || app.Stops(t) || job.Cron == "" {
			continue
		}
		schedule, known := schedules[*job]
		if !known {
			if schedule, err = job.Schedule(); err != nil {
				continue // the API and the alert job-late report it
			}
			schedules[*job] = schedule
		}
		p.planJob(app, t, job, schedule)
	}
}

// watchRun finishes a run that has ended or is overdue, and stops the run of a stopped job.
func (p *pass) watchRun(app *cluster.App, a *cluster.Allocation) {
	node := p.world.node(a.Node)
	switch {
	case !a.Live() || node == nil:
	case a.Run.Abandoned:
		return
	case a.Desired == cluster.DesiredStop && node.State == cluster.NodeDown:
	case a.Desired == cluster.DesiredRun && a.IsJobRun() && app.Stops(a.Type):
		p.plan.Stop = append(p.plan.Stop, a.ID)
		return
	case !p.overdue(a):
		return
	}
	p.plan.Finish = append(p.plan.Finish, a.ID)
}

// overdue reports whether the agent of a job's run should have reported its end by now.
func (p *pass) overdue(a *cluster.Allocation) bool {
	r, err := p.state.Release(a.App, a.Release)
	if err != nil || !a.IsJobRun() || r.Processes[a.Type].Job == nil {
		return false
	}
	process := r.Processes[a.Type]
	limit := process.Job.Timeout + orDefault(process.StopGrace, cluster.DefaultStopGrace) + abandonMargin
	deadline := cluster.Later(cluster.Later(p.moved(a), a.HealthyAt).Add(limit), p.leading.Add(reportDelay))
	p.wake(deadline)
	return !deadline.After(p.now)
}

// planJob decides about the latest due time of a job, if that is still open.
func (p *pass) planJob(app *cluster.App, t cluster.ProcessType, job *cluster.Job, schedule cron.Zoned) {
	state := app.Jobs[t]
	f := cluster.Fire{App: app.Name, Type: t, Release: app.Current, Due: schedule.Last(p.now)}
	p.wake(schedule.Next(p.now))
	if state.LastDue.Sub(p.now) > cluster.MaxClockLead && p.state.Supports(cluster.LevelClockCorrection) {
		p.markVolatile()
		f.Rewinds = new(state.LastDue)
		p.plan.Fires = append(p.plan.Fires, f)
		return
	}
	if !f.Due.After(state.LastDue) {
		return
	}
	p.markVolatile()
	if !state.LastDue.IsZero() {
		if f.Node, f.Skipped = p.decide(app, job, f); f.Node == "" && f.Skipped == "" {
			return
		}
		f.Missed = missed(schedule, state.LastDue, f.Due)
	}
	p.plan.Fires = append(p.plan.Fires, f)
}

// decide returns the node for the run of f, or the reason to skip it. With neither, it waits.
func (p *pass) decide(app *cluster.App, job *cluster.Job, f cluster.Fire) (node cluster.NodeID, skipped string) {
	if active := p.state.ActiveRuns(app.Name, f.Type); len(active) >= job.MaxRuns() {
		return "", p.overlap(job, active[0])
	}
	runs := slices.Collect(p.state.RunsOf(app.Name))
	if slices.ContainsFunc(runs, func(a *cluster.Allocation) bool { return a.Type == f.Type && !a.Live() }) {
		return "", "" // this plan records its result, which the next decision depends on
	}
	if job.MissedFires == cluster.MissedFiresSkip {
		deadline := waitingSince(job, app.Jobs[f.Type], f.Due).Add(skipAfter)
		p.wake(deadline)
		if !deadline.After(p.now) {
			return "", "it could not start within 5 minutes"
		}
	}
	node, _ = p.placeRun(app, f.Type)
	return node, ""
}

// overlap applies the concurrency policy of a job that is due while a runs. It returns the reason to skip, if any.
func (p *pass) overlap(job *cluster.Job, a *cluster.Allocation) string {
	if known := p.leading.Add(reportDelay); known.After(p.now) { // it may have ended while there was no leader
		p.wake(known)
		return ""
	}
	switch job.Concurrency {
	case cluster.ConcurrencyQueue:
		return ""
	case cluster.ConcurrencyReplace:
		if n := p.world.node(a.Node); a.Desired == cluster.DesiredRun && n != nil && n.State != cluster.NodeDown {
			p.plan.Stop = append(p.plan.Stop, a.ID)
		}
		return ""
	}
	return a.Instance() + " was still running"
}

// waitingSince returns the time from which a run is late. Waiting for the previous run is no delay.
func waitingSince(job *cluster.Job, state cluster.JobState, due time.Time) time.Time {
	waits := job.Concurrency == cluster.ConcurrencyQueue || job.Concurrency == cluster.ConcurrencyReplace
	if n := len(state.Results); waits && n > 0 && state.Results[n-1].Status != cluster.RunSkipped {
		return cluster.Later(due, state.Results[n-1].RecordedAt)
	}
	return due
}

// missed describes the due times between last and due, or returns nil if there are none.
func missed(schedule cron.Zoned, last, due time.Time) *cluster.RunResult {
	first := schedule.Next(last)
	if !first.Before(due) {
		return nil
	}
	reason := "it could not start before the next due time"
	if final := schedule.Last(due.Add(-time.Second)); final.After(first) {
		reason = "no run could start from this due time through " + format.Minute(final)
	}
	return &cluster.RunResult{Due: first, Status: cluster.RunSkipped, Reason: reason}
}

// placeRun reserves the freest node for a run of a job. If there is none, it returns the reasons. It avoids busy nodes,
// and the node that lost the previous run or could not start it.
func (p *pass) placeRun(app *cluster.App, t cluster.ProcessType) (cluster.NodeID, []string) {
	r, err := p.state.Release(app.Name, app.Current)
	if err != nil {
		return "", []string{err.Error()}
	}
	g := &group{typ: t, demand: p.world.demandOf(r, t)}
	g.demand.level = cluster.LevelDelivery
	p.bind(&appView{app: app}, g)
	if g.held {
		return "", []string{"its volume is still in use"}
	}
	var suspect cluster.NodeID
	if last := app.Jobs[t].LastOutcome(); last != nil && (last.Status == cluster.RunUnknown || last.StartedAt.IsZero()) {
		suspect = last.Node
	}
	best := cmp.Or(
		p.world.freest(func(h *host) bool {
			return refused(h, g.demand) == nil && !p.world.busy[h.node.ID] && h.node.ID != suspect
		}),
		p.world.freest(func(h *host) bool { return refused(h, g.demand) == nil }),
		p.world.reclaimable(g.demand))
	if best == nil {
		return "", explainHosts(p.world.hosts, g.demand, nil)
	}
	p.world.reserve(p.world.byID[best.node.ID], g.demand)
	return best.node.ID, nil
}

// PickJobNode chooses the node for a run of a job. If there is none, the error is of KindUnplaceable and gives the
// reason for each node.
func PickJobNode(s *cluster.State, app *cluster.App, t cluster.ProcessType) (cluster.NodeID, error) {
	p := &pass{state: s, world: newWorld(s)}
	node, reasons := p.placeRun(app, t)
	if node == "" {
		return "", cluster.Errorf(cluster.KindUnplaceable, "unplaceable", "no node can run job %s", t).
			Because("%s", strings.Join(reasons, "; ")).WithFix("check the free capacity", "paas nodes")
	}
	return node, nil
}

// detached returns the one-off commands in the state.
func (w *world) detached() (all []OneOff) {
	for a := range w.state.Allocations() {
		if a.Run == nil || !a.Live() || a.IsJobRun() {
			continue
		}
		if r, err := w.state.Release(a.App, a.Release); err == nil {
			all = append(all, OneOff{Node: a.Node, MemoryBytes: r.OneOffProcess().MemoryBytes})
		}
	}
	return all
}
