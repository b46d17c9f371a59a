package apitest

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
)

// Jobs lists the job cleanup for every app.
func (f *Fake) Jobs(ctx context.Context, app cluster.AppName) ([]api.JobInfo, error) {
	_, err := f.readApp(ctx, "Jobs", app)
	job := cluster.Job{Cron: "30 2 * * *", Timezone: "Europe/Berlin", Concurrency: cluster.ConcurrencyForbid,
		MissedFires: cluster.MissedFiresOne, Timeout: time.Hour}
	return []api.JobInfo{{Name: "cleanup", Job: job, Command: []string{"bin/cleanup"}, Next: f.Snapshot().Now.Add(time.Hour),
		Active: []api.JobRun{}, Last: new(f.jobRun("cleanup"))}}, err
}

// JobRuns reports that the run of RunJob has succeeded.
func (f *Fake) JobRuns(ctx context.Context, app cluster.AppName, job cluster.ProcessType) ([]api.JobRun, error) {
	_, err := f.readApp(ctx, "JobRuns", app, job)
	return []api.JobRun{f.jobRun(job)}, err
}

func (f *Fake) RunJob(ctx context.Context, app cluster.AppName, job cluster.ProcessType) (*api.JobRun, error) {
	_, err := f.readApp(ctx, "RunJob", app, job)
	run := f.jobRun(job)
	run.Status, run.Reason, run.Duration = cluster.RunPending, "", 0
	return &run, err
}

func (f *Fake) jobRun(job cluster.ProcessType) api.JobRun {
	return api.JobRun{NodeName: "h1", RunResult: cluster.RunResult{Instance: string(job) + ".1", Due: f.Snapshot().Now,
		Status: cluster.RunSucceeded, Reason: "exited with code 0", Release: 1, Duration: time.Second}}
}

func (f *Fake) SetJob(ctx context.Context, app cluster.AppName, job cluster.ProcessType, in api.SetJob) (*api.DeployResult, error) {
	_, err := f.readApp(ctx, "SetJob", app, job, in)
	return &api.DeployResult{App: app}, err
}

func (f *Fake) RemoveJob(ctx context.Context, app cluster.AppName, job cluster.ProcessType) (*api.DeployResult, error) {
	_, err := f.readApp(ctx, "RemoveJob", app, job)
	return &api.DeployResult{App: app}, err
}
