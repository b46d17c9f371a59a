package jobs

import (
	"context"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

func setVerb() *command.Verb {
	return &command.Verb{Name: "set", Summary: "add or replace a job", Args: "NAME SCHEDULE COMMAND", Takes: command.Arity{Min: 3, Max: 3},
		Needs: command.NeedsApp, Changes: true, Run: setJob,
		About: "Creates a release, which replaces the app's replicas. Later deployments and rollbacks keep the job, unless\n" +
			"the source has a process type of that name. SCHEDULE is a cron expression, @daily or '@every 10m'.",
		Flags: command.WaitFlags(command.DryRunFlag(),
			&cli.StringFlag{Name: "timezone", Usage: "`ZONE`: time zone of the schedule, such as Europe/Berlin", DefaultText: "UTC"},
			&cli.StringFlag{Name: "concurrency", Usage: "`POLICY`: forbid, queue, allow or replace overlapping runs", DefaultText: "forbid"},
			&cli.DurationFlag{Name: "run-timeout", Usage: "`DURATION`: time limit of a run", DefaultText: "1h"}),
		Examples: []string{"paas jobs set cleanup '30 2 * * *' 'bin/cleanup --old' -a blog"}}
}

func removeVerb() *command.Verb {
	return &command.Verb{Name: "remove", Aliases: []string{"rm"}, Summary: "remove a job that was added with paas jobs set",
		Args: "NAME", Takes: command.One, Needs: command.NeedsApp, Changes: true, Run: removeJob, Flags: command.WaitFlags(command.DryRunFlag()),
		Examples: []string{"paas jobs remove cleanup -a blog"}}
}

func setJob(ctx context.Context, in *command.Invocation) error {
	job := api.SetJob{Cron: in.Arg(1), Command: in.Arg(2), Timezone: in.String("timezone"),
		Concurrency: cluster.Concurrency(in.String("concurrency")), Timeout: in.Duration("run-timeout")}
	return changeJob(ctx, in, &job)
}

func removeJob(ctx context.Context, in *command.Invocation) error { return changeJob(ctx, in, nil) }

// changeJob sets the job that the first argument names, or removes it if job is nil. It follows the deployment.
func changeJob(ctx context.Context, in *command.Invocation, job *api.SetJob) error {
	name := cluster.ProcessType(in.Arg(0))
	if err := name.Validate(); err != nil {
		return err
	}
	change := api.PreviewRequest{Job: &api.JobChange{Name: name, Set: job}}
	if in.Bool("dry-run") {
		return in.DryRun(ctx, change)
	}
	if p, err := in.Client.Preview(ctx, in.App, change); err == nil { // the change itself reports a failure
		for _, text := range p.Warnings {
			in.Out.Warnf("%s", display.Visible(text))
		}
		if p.Downtime != "" {
			in.Out.Warnf("%s", p.Effect())
		}
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		if job == nil {
			return in.Client.RemoveJob(ctx, in.App, name)
		}
		return in.Client.SetJob(ctx, in.App, name, *job)
	})
	if err != nil {
		return err
	}
	if res.Deployment == "" && !in.Out.JSON && !in.JSONStream() {
		in.Out.Done("job %s is unchanged", name)
		return nil
	}
	in.Out.Notef("Changing job %s and restarting %s … %s\n", name, in.App, display.VersionText(res.Release))
	return in.Finish(ctx, res)
}
