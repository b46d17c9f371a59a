package deploy

import (
	"context"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// RebuildVerb returns the command "paas rebuild".
func RebuildVerb() *command.Verb {
	return &command.Verb{Name: "rebuild", Group: command.GroupChange,
		Summary: "rebuild the current release to pick up security fixes",
		Needs:   command.NeedsApp, Changes: true, AllApps: true, Run: Rebuild,
		About: "Pulls the base images again and reruns every build step, such as apt-get upgrade. The build uses the\n" +
			"current release's source and the current config. If the image is unchanged, no release is created. A\n" +
			"prebuilt image is pulled again. Source that was deployed from a directory or a Git URL is not stored;\n" +
			"repeat paas deploy with --fresh. With --all, the exit code is 1 if a rebuild fails or times out.",
		Flags: command.WaitFlags(&cli.BoolFlag{Name: "all", Usage: "rebuild all apps in sequence, continuing after failures"},
			&cli.BoolFlag{Name: "latest", Usage: "build the newest pushed commit of the deploy branch, as after a change of that branch"}),
		Examples: []string{"paas rebuild", "paas rebuild -a blog", "paas rebuild --all"}}
}

// Rebuild runs "paas rebuild".
func Rebuild(ctx context.Context, in *command.Invocation) error {
	if in.Bool("all") {
		return rebuildAll(ctx, in)
	}
	began := time.Now()
	d, err := rebuildApp(ctx, in, new(time.Time))
	if err != nil {
		return err
	}
	res := d.Result
	if res != nil && res.Release == 0 && !in.Out.JSON && !in.JSONStream() {
		in.Out.Done("%s is up to date: the new image is identical  %s", in.App,
			in.Out.OutStyle.Dim(format.Elapsed(time.Since(began))))
		return nil
	}
	return in.Report(res, time.Since(began))
}

// rebuildApp rebuilds the app on base images that were checked for updates after since. If since is zero, all are checked,
// and since becomes the time at which the server began. This machine's clock may differ from the server's.
func rebuildApp(ctx context.Context, in *command.Invocation, since *time.Time) (*Rollout, error) {
	d := &Rollout{Invocation: in}
	request := api.Rebuild{Since: *since, Latest: in.Bool("latest")}
	err := in.Follow(ctx, d.Leave, func(ctx context.Context, report func(api.Progress)) error {
		return d.Run(ctx, report, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
			return in.Client.Rebuild(ctx, in.App, request, func(p api.Progress) {
				if since.IsZero() {
					*since = p.At
				}
				report(p)
			})
		})
	})
	return d, err
}

// rebuildResult is the outcome of "rebuild --all" for one app.
type rebuildResult struct {
	App cluster.AppName `json:"app"`
	// State is "rebuilt", "unchanged", "failed", "empty" without a release, or "begun" if the rollout continues.
	State   string                 `json:"state"`
	Release cluster.ReleaseVersion `json:"release,omitempty"`
	Error   *rest.Problem          `json:"error,omitempty"`
}

// rebuildAll rebuilds every app that has a release.
func rebuildAll(ctx context.Context, in *command.Invocation) error {
	if in.IsSet("app") {
		return cluster.Invalid("all", "nothing was rebuilt").Because("--all and --app are mutually exclusive").
			WithHint("specify only one")
	}
	apps, err := in.Client.Apps(ctx)
	if err != nil {
		return err
	}
	in.Header()
	since, all, end := time.Time{}, []rebuildResult{}, error(nil)
	for _, app := range apps {
		if app.Current == 0 {
			all = append(all, rebuildResult{App: app.Name, State: "empty"})
			continue
		}
		in.App = app.Name
		in.Out.Notef("%s\n", in.Out.ErrStyle.Bold(string(app.Name)))
		one, err := rebuildNext(ctx, in, &since)
		all = append(all, one)
		if err != nil {
			end = display.ExitStatus(display.ExitFailed)
		}
		if ctx.Err() != nil {
			end = display.ExitStatus(display.ExitInterrupted)
			break
		}
	}
	if in.JSONStream() {
		return end
	}
	if err := in.Print(all, func(o *display.Output) { printRebuilt(o, all) }); err != nil {
		return err
	}
	return end
}

// rebuildNext rebuilds one app for --all. It both prints and returns the error.
func rebuildNext(ctx context.Context, in *command.Invocation, since *time.Time) (rebuildResult, error) {
	d, err := rebuildApp(ctx, in, since)
	if err != nil && !in.Out.JSON && !in.JSONStream() {
		in.Out.Show(err)
	}
	return rebuildResultOf(d, in.Bool("detach"), err), err
}

// rebuildResultOf returns the outcome of a rebuild that has returned err.
func rebuildResultOf(d *Rollout, detached bool, err error) rebuildResult {
	one := rebuildResult{App: d.App, State: "unchanged"}
	switch {
	case err != nil:
		one.State, one.Error = "failed", display.Problem(display.AsError(err))
		if _, stopped := display.StoppedWaiting(err); stopped && d.Begun != nil {
			one.State, one.Release = "begun", d.Begun.Release
		}
	case d.Result != nil && d.Result.Release != 0:
		one.State, one.Release = "rebuilt", d.Result.Release
		if detached {
			one.State = "begun"
		}
	}
	return one
}

// printRebuilt prints the outcome for each app.
func printRebuilt(o *display.Output, all []rebuildResult) {
	if len(all) == 0 {
		o.Notef("No apps yet.\n")
		return
	}
	glyphs := map[string]display.Glyph{"rebuilt": display.Good, "begun": display.Busy, "unchanged": display.Idle,
		"failed": display.Bad, "empty": display.Idle}
	var rows [][]string
	for _, one := range all {
		release, note := "-", ""
		if one.Release != 0 {
			release = one.Release.String()
		}
		if one.Error != nil {
			note = one.Error.Message
			if one.Error.Reason != "" {
				note += ": " + one.Error.Reason
			}
		}
		rows = append(rows, []string{string(one.App), o.State(glyphs[one.State], one.State), release, format.OneLine(note)})
	}
	o.Table([]string{"APP", "STATE", "RELEASE", "NOTE"}, rows)
}
