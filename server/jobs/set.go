package jobs

import (
	"cmp"
	"context"
	"strings"

	"paas/api"
	"paas/builder/detect"
	"paas/cluster"
	"paas/store/command"
)

// Releaser proposes a command that makes a release, after the deploys that are ahead of it.
type Releaser interface {
	Change(ctx context.Context, name cluster.AppName, what string,
		decide func(*cluster.State, *cluster.App) (command.Command, error)) (*api.DeployResult, error)
}

func (s *Service) SetJob(ctx context.Context, app cluster.AppName, name cluster.ProcessType, in api.SetJob) (*api.DeployResult, error) {
	line := strings.TrimSpace(in.Command)
	if line == "" || strings.ContainsRune(line, 0) {
		return nil, cluster.Invalid("job", "the job was not changed").Because("its command is empty or contains a NUL byte")
	}
	job := cluster.Job{Cron: strings.TrimSpace(in.Cron), Timezone: cmp.Or(in.Timezone, "UTC"), MissedFires: cluster.MissedFiresOne,
		Concurrency: cmp.Or(in.Concurrency, cluster.ConcurrencyForbid), Timeout: cmp.Or(in.Timeout, cluster.DefaultJobTimeout)}
	if job.Cron == "" {
		return nil, cluster.Invalid("schedule", "the job has no schedule").WithHint(`write it like "30 2 * * *" or "@daily"`)
	}
	if err := job.Validate(); err != nil {
		return nil, err
	}
	if _, err := job.Schedule(); err != nil { // a command cannot read the zone database
		return nil, err
	}
	return s.set(ctx, app, name, &cluster.ManualJob{Job: job, Line: line, Command: detect.Argv(line)})
}

func (s *Service) RemoveJob(ctx context.Context, app cluster.AppName, name cluster.ProcessType) (*api.DeployResult, error) {
	return s.set(ctx, app, name, nil)
}

func (s *Service) set(ctx context.Context, app cluster.AppName, name cluster.ProcessType, job *cluster.ManualJob) (*api.DeployResult, error) {
	if err := name.Validate(); err != nil {
		return nil, err
	}
	return s.releaser.Change(ctx, app, "a change of job "+string(name), func(*cluster.State, *cluster.App) (command.Command, error) {
		return command.SetJob{By: s.By(ctx), App: app, Name: name, Job: job}, nil
	})
}
