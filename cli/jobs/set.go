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
		About: "Creates a release. Later deployments keep the job, unless the source has a process type of that name.\n" +
			"A rollback restores the jobs of its release.",
		Flags: command.WaitFlags(
			&cli.StringFlag{Name: "timezone", Usage: "`ZONE`: time zone of the schedule, such as Europe/Berlin", DefaultText: "UTC"},
			&cli.StringFlag{Name: "concurrency", Usage: "`POLICY`: forbid, queue, allow or replace overlapping runs", DefaultText: "forbid"},
			&cli.DurationFlag{Name: "run-timeout", Usage: "`DURATION`: time limit of a run", DefaultText: "1h"}),
		Examples: []string{"paas jobs set cleanup '30 2 * * *' 'bin/cleanup --old' -a blog"}}
}

func removeVerb() *command.Verb {
	return &command.Verb{Name: "remove", Aliases: []string{"rm"}, Summary: "remove a job that was added with paas jobs set",
		Args: "NAME", Takes: command.One, Needs: command.NeedsApp, Changes: true, Run: removeJob, Flags: command.WaitFlags(),
		Examples: []string{"paas jobs remove cleanup -a blog"}}
}

func setJob(ctx context.Context, in *command.Invocation) error {
	job := api.SetJob{Cron: in.Arg(1), Command: in.Arg(2), Timezone: in.String("timezone"),
		Concurrency: cluster.Concurrency(in.String("concurrency")), Timeout: in.Duration("run-timeout")}
	return changeJob(ctx, in, func(ctx context.Context, name cluster.ProcessType) (*api.DeployResult, error) {
		return in.Client.SetJob(ctx, in.App, name, job)
	})
}

func removeJob(ctx context.Context, in *command.Invocation) error {
	return changeJob(ctx, in, func(ctx context.Context, name cluster.ProcessType) (*api.DeployResult, error) {
		return in.Client.RemoveJob(ctx, in.App, name)
	})
}

// changeJob makes a change to the job that the first argument names, and follows its deployment.
func changeJob(ctx context.Context, in *command.Invocation, change func(context.Context, cluster.ProcessType) (*api.DeployResult, error)) error {
	name := cluster.ProcessType(in.Arg(0))
	if err := name.Validate(); err != nil {
		return err
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) { return change(ctx, name) })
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
