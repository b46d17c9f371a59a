package deploy

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// RollbackVerb returns the command "paas rollback".
func RollbackVerb() *command.Verb {
	return &command.Verb{Name: "rollback", Group: command.GroupChange,
		Summary: "roll back code and config to an earlier release", Args: "[VERSION]", Takes: command.UpToOne,
		Needs: command.NeedsApp, Changes: true,
		Flags: append(rollbackWaitFlags(),
			&cli.StringFlag{Name: "confirm", Usage: "`APP`: confirm --with-data, or a move to another database or volume"},
			&cli.BoolFlag{Name: "keep-config", Usage: "keep the current environment variables, such as a rotated key"},
			&cli.BoolFlag{Name: "skip-release-command", Usage: "do not run the release command of the earlier release"},
			&cli.BoolFlag{Name: "with-data", Usage: "also return databases and volumes to the moment before the migration"},
			&cli.StringFlag{Name: "before", Usage: "`VERSION`: with --with-data, take the data from before this release"},
			&cli.StringSliceFlag{Name: "database", Usage: "`NAME`: with --with-data, roll back only this database; repeatable"},
			&cli.StringSliceFlag{Name: "volume", Usage: "`NAME`: with --with-data, roll back only this volume; repeatable"},
			&cli.BoolFlag{Name: "again",
				Usage: "retry a failed release, for example after fixing a dependency"},
			command.PortFlag(), command.MemoryFlag(),
			&cli.StringSliceFlag{Name: "env", Usage: "`KEY=VALUE`: set an environment variable in the retry; repeatable"}),
		Run: rollback,
		About: "Creates a new release from an earlier one. VERSION defaults to the previous release. Failed releases\n" +
			"are not eligible. The variables of links stay as they are, and so do the jobs, sizes and health checks\n" +
			"that were set by command.\n\n" +
			"--again deploys a failed release with the variables that it had, and --port, --memory and --env change\n" +
			"it. To keep the variables that were set since, use: paas deployments retry\n\n" +
			"--with-data also restores the data from before the first release command, migration service or image\n" +
			"update after VERSION. It can restore volumes only for the last two. VERSION then defaults to the release\n" +
			"before the latest such change. The newer data is kept, and the printed command brings it back.",
		Examples: []string{"paas rollback", "paas rollback v7 --yes",
			"paas rollback v7 --keep-config", "paas rollback --with-data --dry-run"}}
}

func rollbackWaitFlags() []cli.Flag {
	flags := command.WaitFlags(command.YesFlag(), command.DryRunFlag())
	for _, f := range flags {
		if timeout, ok := f.(*cli.DurationFlag); ok && timeout.Name == "timeout" {
			timeout.Usage = "`DURATION`: stop waiting after this time, such as 5m (exit 8); the rollback continues"
		}
	}
	return flags
}

func rollback(ctx context.Context, in *command.Invocation) error {
	var to cluster.ReleaseVersion
	if s := in.Arg(0); s != "" {
		var err error
		if to, err = cluster.ParseReleaseVersion(s); err != nil {
			return err
		}
	}
	if err := checkDataFlags(in); err != nil {
		return err
	} else if in.Bool("with-data") {
		return rollBackWithData(ctx, in, to)
	}
	request := api.Rollback{To: to, Again: in.Bool("again"), KeepConfig: in.Bool("keep-config"),
		SkipReleaseCommand: in.Bool("skip-release-command")}
	if err := readFix(in, &request); err != nil {
		return err
	}
	if request.Again && to == 0 {
		return cluster.Invalid("version", "--again requires a failed release").
			WithHint("list releases: paas releases -a " + string(in.App))
	} else if !request.Again {
		rel, err := RollbackTarget(ctx, in, to)
		if err != nil {
			return err
		}
		request.To = rel.Version
		in.Out.Notef("  to %s  %s  by %s, %s\n", rel.Version, format.OneLine(rel.Description), rel.CreatedBy, display.Ago(rel.CreatedAt))
	}
	return RunRollback(ctx, in, request)
}

// RunRollback previews, confirms and follows a rollback or a retry.
func RunRollback(ctx context.Context, in *command.Invocation, request api.Rollback) error {
	if in.Bool("dry-run") {
		return in.DryRun(ctx, api.PreviewRequest{Rollback: &request})
	}
	request, err := confirmRollback(ctx, in, request)
	if err != nil {
		return err
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.Client.Rollback(ctx, in.App, request)
	})
	if err != nil {
		return err
	}
	if err := in.Finish(ctx, res); err != nil {
		return err
	}
	if !in.Out.JSON && res.Deployment != "" && !request.Again {
		if request.KeepConfig {
			in.Out.Notef("  to undo the rollback: paas rollback --keep-config -a %s\n", in.App)
		} else {
			in.Out.Notef("  to undo the rollback of code and config: paas rollback -a %s\n", in.App)
		}
	}
	return nil
}

// confirmRollback prints the preview of a rollback, asks for a confirmation, and returns the confirmed request.
func confirmRollback(ctx context.Context, in *command.Invocation, request api.Rollback) (api.Rollback, error) {
	p, err := in.Client.Preview(ctx, in.App, api.PreviewRequest{Rollback: &request})
	if e, ok := errors.AsType[*cluster.Error](err); ok && e.Code == "route" {
		in.Out.Warnf("the server is too old to list the changes")
		p, err = &api.Preview{}, nil
	} else if err != nil {
		return request, err
	} else {
		in.Out.Notef("%s\n", strings.Join(command.PreviewLines(p), "\n"))
	}
	request.MoveData, request.Shown = len(p.Moves) > 0, shownOf(in, p, request)
	if request.MoveData {
		err = in.ConfirmName(ctx, string(in.App), api.ToConfirm(p.Effects, p.Moves))
	} else if !request.Again {
		what := "Code and config are rolled back; data is not changed."
		if request.KeepConfig {
			what = "The code is rolled back; variables and data are not changed."
		}
		err = in.Confirm(ctx, fmt.Sprintf("Return %s to %s? %s", in.App, request.To, what))
	}
	return request, err
}

// shownOf returns what the confirmation of a rollback is limited to. An answer at a prompt covers only this preview. A script
// may be queued behind another deployment. So --confirm accepts newer releases, but no new risky effects, and --yes accepts
// anything that does not need --confirm.
func shownOf(in *command.Invocation, p *api.Preview, request api.Rollback) *api.Shown {
	shown := p.Shown()
	switch {
	case shown == nil, len(p.Moves) == 0 && (request.Again || in.Bool("yes")):
		return nil
	case len(p.Moves) > 0 && in.IsSet("confirm"):
		shown.Latest = nil
	}
	return shown
}

// allReleases is the API's highest limit for a list of releases.
const allReleases = 1000

// RollbackTarget returns the release with the version to. If that is 0, it returns the newest successful release before the
// current one, which is also the server's rule.
func RollbackTarget(ctx context.Context, in *command.Invocation, to cluster.ReleaseVersion) (*cluster.Release, error) {
	if to > 0 {
		r, err := in.Client.Release(ctx, in.App, to)
		if err != nil || r.State != cluster.ReleaseFailed {
			return r, err
		}
		deployments, _ := in.Client.Deployments(ctx, in.App) // they only add a hint
		return r, refuseFailed(in.App, r, deployments)
	}
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return nil, err
	}
	list, err := in.Client.Releases(ctx, in.App, allReleases)
	if err != nil {
		return nil, err
	}
	for _, r := range list { // newest first
		if r.State == cluster.ReleaseSucceeded && r.Version < app.Current {
			return &r, nil
		}
	}
	nothing := cluster.Conflict("no_rollback", "app %s has nothing to roll back to", in.App)
	if app.Current == 0 {
		return nil, nothing.Because("none of its releases went live").WithHint("deploy it: git push paas main")
	}
	return nil, nothing.Because("no release before %s succeeded", app.Current)
}

// refuseFailed rejects, before the confirmation prompt, a release that the server would refuse.
func refuseFailed(app cluster.AppName, r *cluster.Release, deployments []cluster.Deployment) error {
	if r.State != cluster.ReleaseFailed {
		return nil
	}
	fixes := cluster.Fixes{cluster.NewFix("choose a successful release", "paas releases -a %s", app)}
	for _, x := range deployments {
		if x.Release == r.Version {
			fixes = fixes.Or(cluster.Fix{Text: "retry this one", Command: api.RetryCommand(&x)})
		}
	}
	return cluster.Conflict("release_failed", "cannot roll back to %s of app %s", r.Version, app).
		Because("it failed to start or crashed").WithFixes(fixes...)
}
