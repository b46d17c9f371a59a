package deploy

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// RollbackVerb returns the command "paas rollback".
func RollbackVerb() *command.Verb {
	return &command.Verb{Name: "rollback", Group: command.GroupChange,
		Summary: "return to an earlier release, config included", Args: "[VERSION]", Takes: command.UpToOne,
		Needs: command.NeedsApp, Changes: true,
		Flags: append(command.WaitFlags(command.YesFlag()),
			&cli.BoolFlag{Name: "again",
				Usage: "start a release that failed once more: what it lacked may be there now"}), Run: rollback,
		About:    "It makes a new release from an old one; without VERSION, from the one before. Releases\nthat failed are not eligible; --again tries one of them once more.",
		Examples: []string{"paas rollback", "paas rollback v7 --yes", "paas rollback v8 --again"}}
}

func rollback(ctx context.Context, in *command.Invocation) error {
	var to cluster.ReleaseVersion
	if s := in.Arg(0); s != "" {
		var err error
		if to, err = cluster.ParseReleaseVersion(s); err != nil {
			return err
		}
	}
	if in.Bool("again") {
		return tryAgain(ctx, in, to)
	}
	rel, err := RollbackTarget(ctx, in, to)
	if err != nil {
		return err
	}
	if err := showRollback(ctx, in, rel); err != nil {
		return err
	}
	if err := in.Confirm(ctx, "Return "+string(in.App)+" to "+rel.Version.String()+
		"? Code and config go back; data is not touched."); err != nil {
		return err
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.Client.Rollback(ctx, in.App, api.Rollback{To: rel.Version})
	})
	if err != nil {
		return err
	}
	if err := in.Finish(ctx, res); err != nil {
		return err
	}
	if !in.Out.JSON && res.Deployment != "" {
		in.Out.Notef("  config went back, too; undo: paas rollback\n")
	}
	return nil
}

// showRollback prints the target release and the changes that the rollback makes.
func showRollback(ctx context.Context, in *command.Invocation, to *cluster.Release) error {
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	for _, line := range rollbackLines(app.Release, to) {
		in.Out.Notef("  %s\n", line)
	}
	return nil
}

// rollbackLines describes the changes from release now, which may be nil, to release to. It names config keys but not
// their secret values.
func rollbackLines(now, to *cluster.Release) []string {
	lines := []string{fmt.Sprintf("to      %s  %s  by %s, %s", to.Version, api.OneLine(to.Description), to.CreatedBy,
		display.Ago(to.CreatedAt))}
	if now == nil {
		return lines
	}
	code := "the image of " + to.Version.String()
	if to.Commit != "" {
		code += ", commit " + shortHash(to.Commit)
	}
	if now.Image.Digest == to.Image.Digest {
		code = "stays the same"
	}
	lines = append(lines, "code    "+code)
	differ := cluster.ConfigDifferences(now.Config, to.Config)
	if len(differ) == 0 {
		return append(lines, "config  stays the same")
	}
	head := "config  "
	for _, d := range differ {
		text := "~ " + d.Key + " gets its earlier value"
		switch {
		case !d.Has:
			text = "- " + d.Key + " goes away"
		case !d.Had:
			text = "+ " + d.Key + " comes back"
		}
		lines, head = append(lines, head+text), "        "
	}
	return lines
}

// tryAgain starts a release that failed.
func tryAgain(ctx context.Context, in *command.Invocation, version cluster.ReleaseVersion) error {
	if version == 0 {
		return cluster.Invalid("version", "--again needs a release that failed").
			WithHint("list them: paas releases -a " + string(in.App))
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.Client.Rollback(ctx, in.App, api.Rollback{To: version, Again: true})
	})
	if err != nil {
		return err
	}
	return in.Finish(ctx, res)
}

// RollbackTarget returns the release to, or without one the newest earlier release that became healthy, which is also
// the server's rule.
func RollbackTarget(ctx context.Context, in *command.Invocation, to cluster.ReleaseVersion) (*cluster.Release, error) {
	if to > 0 {
		r, err := in.Client.Release(ctx, in.App, to)
		if err != nil {
			return nil, err
		}
		return r, refuseFailed(in.App, r)
	}
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return nil, err
	}
	list, err := in.Client.Releases(ctx, in.App, 0)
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
		return nil, nothing.Because("none of its releases ever served").WithHint("deploy it: git push paas main")
	}
	return nil, nothing.Because("no release before %s succeeded", app.Current)
}

// refuseFailed rejects, before the confirmation prompt, a release that the server would refuse.
func refuseFailed(app cluster.AppName, r *cluster.Release) error {
	if r.State != cluster.ReleaseFailed {
		return nil
	}
	return cluster.Conflict("release_failed", "%s of app %s cannot be rolled back to", r.Version, app).
		Because("it did not start, or did not stay up").
		WithHint(fmt.Sprintf("see which did: paas releases -a %s\nor try it once more: paas rollback %s --again -a %s",
			app, r.Version, app))
}
