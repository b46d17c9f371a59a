package deploy

import (
	"context"
	"fmt"
	"slices"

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
		Flags: append(command.WaitFlags(command.YesFlag()),
			&cli.StringFlag{Name: "confirm", Usage: "`APP`: confirm a rollback that moves the app to another database or volume"},
			&cli.BoolFlag{Name: "again",
				Usage: "retry a failed release, for example after fixing a dependency"}), Run: rollback,
		About: "Creates a new release from an earlier one. VERSION defaults to the previous release. Failed releases\n" +
			"are not eligible, but you can retry one with --again. The variables of links stay as they are, and so\n" +
			"do the jobs, sizes and health checks that were set by command.",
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
	request, err := confirmRollback(ctx, in, api.Rollback{To: rel.Version})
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
	if !in.Out.JSON && res.Deployment != "" {
		in.Out.Notef("  to undo the rollback of code and config: paas rollback\n")
	}
	return nil
}

// confirmRollback prints the changes that a rollback makes, asks for a confirmation, and returns the confirmed request.
func confirmRollback(ctx context.Context, in *command.Invocation, request api.Rollback) (api.Rollback, error) {
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return request, err
	}
	// A deployment in progress can make the current release a valid target by the time that the rollback has its turn.
	plan := &api.RollbackPlan{}
	if app.Release != nil && app.Current == request.To {
		plan.Release = *app.Release
	} else if plan, err = in.Client.PlanRollback(ctx, in.App, request); err != nil {
		return request, err
	}
	for _, line := range rollbackLines(app.Release, &plan.Release) {
		in.Out.Notef("  %s\n", line)
	}
	for _, kept := range plan.Kept {
		in.Out.Notef("  stays   %s, because %s\n", kept.Name, kept.Reason)
	}
	for _, mount := range plan.Mounts {
		in.Out.Notef("  mounts  %s\n", mount)
	}
	if request.MoveData = len(plan.Moves) > 0; request.MoveData {
		err = in.ConfirmName(ctx, string(in.App), api.DescribeMoves(plan.Moves))
	} else if !request.Again {
		err = in.Confirm(ctx, fmt.Sprintf("Return %s to %s? Code and config are rolled back; data is not changed.", in.App, request.To))
	}
	return request, err
}

// rollbackLines describes the changes from release now, which may be nil, to release to. It names config keys but not
// their secret values.
func rollbackLines(now, to *cluster.Release) []string {
	lines := []string{fmt.Sprintf("to      %s  %s  by %s, %s", to.Version, format.OneLine(to.Description), to.CreatedBy,
		display.Ago(to.CreatedAt))}
	if now == nil {
		return lines
	}
	code := "the image of " + to.Version.String()
	if to.Commit != "" {
		code += ", commit " + shortHash(to.Commit)
	}
	if now.Image.Digest == to.Image.Digest {
		code = "unchanged"
	}
	lines = append(lines, "code    "+code)
	for _, d := range cluster.ProcessDifferences(now, to) {
		lines = append(lines, fmt.Sprintf("%-7s %s", d.Type, format.OneLine(d.String())))
	}
	for _, d := range cluster.ConfigDifferences(filesOf(now), filesOf(to)) {
		if !seeded(now, d.Key) {
			lines = append(lines, "file    "+describeDifference(d))
		} else if d.Has { // nothing is deleted from a volume
			lines = append(lines, "file    "+describeDifference(d)+", unless the app has changed it")
		}
	}
	differ := cluster.ConfigDifferences(now.Config, to.Config)
	if len(differ) == 0 {
		return append(lines, "config  unchanged")
	}
	head := "config  "
	for _, d := range differ {
		lines, head = append(lines, head+describeDifference(d)), "        "
	}
	return lines
}

// seeded reports whether a release writes a file into a volume.
func seeded(r *cluster.Release, path string) bool {
	for _, p := range r.Processes {
		if p.Container != nil && slices.ContainsFunc(p.Container.SeededMounts, func(at string) bool { return cluster.WithinPath(path, at) }) {
			return true
		}
	}
	return false
}

func describeDifference(d cluster.ConfigDifference) string {
	switch {
	case !d.Has:
		return "- " + d.Key + " removed"
	case !d.Had:
		return "+ " + d.Key + " restored"
	}
	return "~ " + d.Key + " reverted"
}

// filesOf returns the encrypted contents of a release's files, by path.
func filesOf(r *cluster.Release) map[string]cluster.Secret {
	files := map[string]cluster.Secret{}
	for _, f := range r.Files {
		files[f.Path] = f.Content
	}
	return files
}

// tryAgain starts a release that failed.
func tryAgain(ctx context.Context, in *command.Invocation, version cluster.ReleaseVersion) error {
	if version == 0 {
		return cluster.Invalid("version", "--again requires a failed release").
			WithHint("list releases: paas releases -a " + string(in.App))
	}
	request, err := confirmRollback(ctx, in, api.Rollback{To: version, Again: true})
	if err != nil {
		return err
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.Client.Rollback(ctx, in.App, request)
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
		return nil, nothing.Because("none of its releases went live").WithHint("deploy it: git push paas main")
	}
	return nil, nothing.Because("no release before %s succeeded", app.Current)
}

// refuseFailed rejects, before the confirmation prompt, a release that the server would refuse.
func refuseFailed(app cluster.AppName, r *cluster.Release) error {
	if r.State != cluster.ReleaseFailed {
		return nil
	}
	return cluster.Conflict("release_failed", "cannot roll back to %s of app %s", r.Version, app).
		Because("it failed to start or crashed").
		WithHint(fmt.Sprintf("choose a successful release: paas releases -a %s\n"+
			"or retry this one: paas rollback %s --again -a %s",
			app, r.Version, app))
}
