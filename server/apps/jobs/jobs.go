package jobs

import (
	"context"
	"maps"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/wait"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// Service implements api.JobService.
type Service struct {
	*control.Plane
	releaser Releaser
	starting wait.Lock // serializes the choice of a run's number and node
}

// New returns a Service. It starts nothing.
func New(p *control.Plane, r Releaser) *Service {
	return &Service{Plane: p, releaser: r, starting: wait.NewLock()}
}

// Part returns the API service and the metrics of jobs.
func (s *Service) Part() control.Part {
	return control.Part{
		API:     func(all *api.Services) { all.Jobs = s },
		Metrics: func(st *cluster.State) []metric.SampleSet { return samples(st, time.Now()) },
	}
}

func (s *Service) Jobs(ctx context.Context, name cluster.AppName) ([]api.JobInfo, error) {
	st, app, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	rel, err := st.Release(app.Name, app.Current)
	if err != nil {
		return nil, nil // nothing is deployed
	}
	var all []api.JobInfo
	for _, t := range slices.Sorted(maps.Keys(rel.Processes)) {
		if p := rel.Processes[t]; p.Job != nil {
			info := describe(st, app, t, p, time.Now())
			if info.Last != nil {
				info.Last.Excerpt = s.OpenExcerpt(ctx, app.Name, info.Last.SealedExcerpt)
			}
			warnings := releaseplan.JobWarnings(st, rel, t)
			info.Warnings, info.Fixes = warnings.Lines(), warnings.Commands()
			all = append(all, info)
		}
	}
	return all, nil
}

func describe(st *cluster.State, app *cluster.App, t cluster.ProcessType, p cluster.Process, now time.Time) api.JobInfo {
	state := app.Jobs[t]
	info := api.JobInfo{Name: t, Job: *p.Job, Command: p.Command, Stopped: app.Stops(t), Active: []api.JobRun{}}
	if manual := p.ManualJob(); manual != nil {
		info.Line = manual.Line
	}
	for _, a := range st.ActiveRuns(app.Name, t) {
		info.Active = append(info.Active, jobRun(st, a.Result()))
	}
	if n := len(state.Results); n > 0 {
		info.Last = new(jobRun(st, state.Results[n-1]))
	}
	switch schedule, err := p.Job.Schedule(); {
	case p.Job.Cron == "":
	case err != nil:
		info.Problem = control.ErrorLine(err)
	case app.Child != nil:
		info.Problem = "review apps and test runs have no scheduled runs"
	case !info.Stopped:
		info.Next = schedule.Next(now)
		if state.LastDue.After(now) { // the clock was set back
			info.Next = schedule.Next(state.LastDue)
		}
		if !schedule.Last(now).After(state.LastDue) {
			break
		}
		if len(info.Active) >= p.Job.MaxRuns() {
			info.Problem = "it is due, but " + info.Active[0].Instance + " is still running"
		} else if _, err := scheduler.PickJobNode(st, app, t); err != nil {
			info.Problem = control.ErrorLine(err)
		}
	}
	return info
}

func jobRun(st *cluster.State, r cluster.RunResult) api.JobRun {
	if r.Node == "" {
		return api.JobRun{RunResult: r}
	}
	active := r.Status == cluster.RunPending || r.Status == cluster.RunRunning
	run := api.JobRun{RunResult: r, NodeName: control.NodeName(st, r.Node)}
	if active && st.NodeLost(r.Node) {
		run.NodeDown, run.Reason = true, "its node is down"
	}
	return run
}

func (s *Service) JobRuns(ctx context.Context, name cluster.AppName, t cluster.ProcessType) ([]api.JobRun, error) {
	st, app, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	if _, err := st.Job(app, t); err != nil {
		return nil, err
	}
	var all []api.JobRun
	for _, r := range app.Jobs[t].Results {
		r.Excerpt = s.OpenExcerpt(ctx, app.Name, r.SealedExcerpt)
		all = append(all, jobRun(st, r))
	}
	for a := range st.AllocationsOf(app.Name) {
		if a.IsJobRun() && a.Type == t && !a.Run.Abandoned {
			all = append(all, jobRun(st, a.Result()))
		}
	}
	return all, nil
}

func (s *Service) RunJob(ctx context.Context, name cluster.AppName, t cluster.ProcessType) (*api.JobRun, error) {
	if err := s.starting.Acquire(ctx); err != nil {
		return nil, err
	}
	defer s.starting.Release()
	st, app, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := command.CheckJobStart(st, app, t); err != nil {
		return nil, err
	}
	node, err := scheduler.PickJobNode(st, app, t)
	if err != nil {
		return nil, err
	}
	c := command.StartRun{By: s.By(ctx), App: app.Name, Type: t, Release: app.Current, Node: node, Number: app.Jobs[t].Runs + 1}
	if _, err := s.Store.Propose(ctx, c); err != nil {
		return nil, err
	}
	a := cluster.Allocation{Type: t, Slot: c.Number, Release: c.Release, Node: node,
		Run: &cluster.Run{Due: c.At.Truncate(time.Second), By: c.Actor}}
	return new(jobRun(st, a.Result())), nil
}
