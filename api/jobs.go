package api

import (
	"context"
	"net/http"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// JobService lists, changes and starts cron jobs. RunService.StopRun stops their runs.
type JobService interface {
	// Jobs lists the jobs of the current release, by name.
	Jobs(ctx context.Context, app cluster.AppName) ([]JobInfo, error)
	// JobRuns returns a job's last 20 results followed by its unfinished runs, oldest first. An unknown job is
	// KindNotFound.
	JobRuns(ctx context.Context, app cluster.AppName, job cluster.ProcessType) ([]JobRun, error)
	// RunJob starts a run outside the schedule. It is KindConflict if the job is stopped or may not overlap its current
	// run, and KindUnplaceable if no node has room.
	RunJob(ctx context.Context, app cluster.AppName, job cluster.ProcessType) (*JobRun, error)
	// SetJob adds or replaces a job in a new release. Later releases keep it, unless their source has a process type of
	// that name. It is KindConflict before the first release, and for a process type of the source.
	SetJob(ctx context.Context, app cluster.AppName, job cluster.ProcessType, in SetJob) (*DeployResult, error)
	// RemoveJob removes a job that SetJob added, in a new release.
	RemoveJob(ctx context.Context, app cluster.AppName, job cluster.ProcessType) (*DeployResult, error)
}

// SetJob describes a job. Omitted fields have their defaults.
type SetJob struct {
	Command     string              `json:"command" minLength:"1" maxLength:"4096" doc:"A command line, as in a Procfile"`
	Cron        string              `json:"cron" minLength:"1" doc:"A cron expression, such as 30 2 * * * or @daily"`
	Timezone    string              `json:"timezone,omitempty" doc:"An IANA time zone; by default UTC"`
	Concurrency cluster.Concurrency `json:"concurrency,omitempty" doc:"forbid (default), queue, allow or replace"`
	Timeout     time.Duration       `json:"timeout_ns,omitempty" doc:"By default 1 hour"`
}

// JobInfo is a job with its progress.
type JobInfo struct {
	Name cluster.ProcessType `json:"name"`
	cluster.Job
	Command []string `json:"command"`
	// Line is the command line of a job that SetJob added; "" for a job of the app's source.
	Line string `json:"line,omitempty"`
	// Next is the next due time; zero if the job is not scheduled.
	Next time.Time `json:"next,omitzero"`
	// Stopped is set by paas ps stop.
	Stopped bool `json:"stopped,omitempty"`
	// Problem explains why the job is not scheduled, or why a due run has not started.
	Problem string   `json:"problem,omitempty"`
	Active  []JobRun `json:"active"`
	// Last is the latest entry of the history; nil if it is empty.
	Last *JobRun `json:"last,omitempty"`
}

// JobRun is a run of a job, or a skipped due time.
type JobRun struct {
	cluster.RunResult
	NodeName string `json:"node_name,omitempty"`
	// NodeDown is set if the run has not ended and its node is down or removed.
	NodeDown bool `json:"node_down,omitempty"`
}

type jobInput struct {
	App cluster.AppName     `path:"app" doc:"The app's name"`
	Job cluster.ProcessType `path:"job" doc:"The job's name"`
}

type setJobInput struct {
	App  cluster.AppName     `path:"app" doc:"The app's name"`
	Job  cluster.ProcessType `path:"job" doc:"The job's name"`
	Body SetJob
}

func addJobRoutes(t *rest.Table, s JobService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/jobs", Name: "list-jobs",
		Summary: "List cron jobs", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *inApp) ([]JobInfo, error) {
		return list(s.Jobs(ctx, in.App))
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/jobs/{job}/runs", Name: "list-job-runs",
		Summary: "List the recent runs of a cron job", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *jobInput) ([]JobRun, error) {
		return list(s.JobRuns(ctx, in.App, in.Job))
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/jobs/{job}/runs", Name: "run-job",
		Summary: "Run a cron job now", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *jobInput) (*JobRun, error) {
		return s.RunJob(ctx, in.App, in.Job)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPut, Path: "/v1/apps/{app}/jobs/{job}", Name: "set-job",
		Summary: "Add or replace a cron job", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *setJobInput) (*DeployResult, error) {
		return s.SetJob(ctx, in.App, in.Job, in.Body)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodDelete, Path: "/v1/apps/{app}/jobs/{job}", Name: "remove-job",
		Summary: "Remove a cron job", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *jobInput) (*DeployResult, error) {
		return s.RemoveJob(ctx, in.App, in.Job)
	})
}

func (c *Client) Jobs(ctx context.Context, app cluster.AppName) ([]JobInfo, error) {
	return rest.Call[[]JobInfo](ctx, c.rest, rest.Request{Path: appPath(app, "jobs")})
}

func (c *Client) JobRuns(ctx context.Context, app cluster.AppName, job cluster.ProcessType) ([]JobRun, error) {
	return rest.Call[[]JobRun](ctx, c.rest, rest.Request{Path: appPath(app, "jobs", string(job), "runs")})
}

func (c *Client) RunJob(ctx context.Context, app cluster.AppName, job cluster.ProcessType) (*JobRun, error) {
	return rest.Call[*JobRun](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: appPath(app, "jobs", string(job), "runs"),
	})
}

func (c *Client) SetJob(ctx context.Context, app cluster.AppName, job cluster.ProcessType, in SetJob) (*DeployResult, error) {
	return rest.Call[*DeployResult](ctx, c.rest, rest.Request{
		Method: http.MethodPut, Path: appPath(app, "jobs", string(job)), Body: in,
	})
}

func (c *Client) RemoveJob(ctx context.Context, app cluster.AppName, job cluster.ProcessType) (*DeployResult, error) {
	return rest.Call[*DeployResult](ctx, c.rest, rest.Request{
		Method: http.MethodDelete, Path: appPath(app, "jobs", string(job)),
	})
}
