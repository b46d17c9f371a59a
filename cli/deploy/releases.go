package deploy

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// ReleasesVerb returns the command "paas releases".
func ReleasesVerb() *command.Verb {
	limit := &cli.IntFlag{Name: "num", Aliases: []string{"n"}, Usage: "`N`: number of releases to show", Value: 15}
	return &command.Verb{Name: "releases", Group: command.GroupLook,
		Summary: "show an app's release history", Needs: command.NeedsApp, Flags: []cli.Flag{limit},
		Examples: []string{"paas releases", "paas releases info v7"}, Run: listReleases,
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list releases, newest first", Needs: command.NeedsApp,
				Flags:    []cli.Flag{limit},
				Examples: []string{"paas releases list -n 50"}, Run: listReleases},
			{Name: "info", Aliases: []string{"show"}, Summary: "show details of a release", Args: "[VERSION]",
				Takes: command.UpToOne, Needs: command.NeedsApp,
				Examples: []string{"paas releases info v7"}, Run: showRelease},
			releaseOutputVerb(),
		}}
}

func listReleases(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Releases(ctx, in.App, in.Int("num"))
	if err != nil {
		return err
	}
	if in.Out.JSON {
		return in.Out.Object(list)
	}
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	o := in.Out
	if len(list) == 0 {
		o.Notef("No releases yet.\n")
		o.Next("git push paas main")
		return nil
	}
	var rows [][]string
	for _, r := range list {
		rows = append(rows, []string{r.Version.String(), o.State(releaseState(&r, &app.App)),
			format.OneLine(r.Description), r.CreatedBy, display.Ago(r.CreatedAt)})
	}
	o.Table([]string{"RELEASE", "STATE", "DESCRIPTION", "BY", "WHEN"}, rows)
	return nil
}

// releaseState returns a release's status in one word.
func releaseState(r *cluster.Release, app *cluster.App) (display.Glyph, string) {
	switch {
	case r.Version == app.Current:
		return display.Live, "current"
	case app.Canary != nil && r.Version == app.Canary.Release:
		return display.Busy, fmt.Sprintf("canary %d %%", app.Canary.Percent)
	case r.State == cluster.ReleaseSucceeded:
		return display.Idle, "ready"
	case r.State == cluster.ReleaseFailed:
		return display.Bad, "failed"
	}
	return display.Busy, r.State.String()
}

func showRelease(ctx context.Context, in *command.Invocation) error {
	version, err := releaseArgument(ctx, in)
	if err != nil {
		return err
	}
	r, err := in.Client.Release(ctx, in.App, version)
	if err != nil {
		return err
	}
	return in.Print(r, func(o *display.Output) {
		pairs := [][2]string{{"Release", r.Version.String()}, {"State", r.State.String()},
			{"What", format.OneLine(r.Description)},
			{"By", r.CreatedBy}, {"When", format.LocalTime(r.CreatedAt)}}
		for _, p := range [][2]string{{"Commit", r.Commit}, {"Build", string(r.Build)},
			{"Image", r.Image.Repository + "@" + r.Image.Digest}, {"Config", display.Join(slices.Sorted(maps.Keys(r.Config)))}} {
			if p[1] != "" {
				pairs = append(pairs, p)
			}
		}
		for _, t := range slices.Sorted(maps.Keys(r.Processes)) {
			p := r.Processes[t]
			text := fmt.Sprintf("%s  %s  %d MiB  %s", t, commandText(p.Command), p.MemoryBytes>>20, p.Check.Kind)
			if p.Protocol != cluster.ProtocolHTTP1 {
				text += "  " + p.Protocol.String()
			}
			pairs = append(pairs, [2]string{"Process", text})
		}
		o.Fields(pairs)
	})
}

// releaseArgument is the argument, or the current release.
func releaseArgument(ctx context.Context, in *command.Invocation) (cluster.ReleaseVersion, error) {
	if s := in.Arg(0); s != "" {
		return cluster.ParseReleaseVersion(s)
	}
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return 0, err
	}
	if app.Current == 0 {
		return 0, cluster.NotFound("release", "app %s has no releases yet", in.App).WithHint("deploy it: git push paas main")
	}
	return app.Current, nil
}

func commandText(command []string) string {
	switch {
	case len(command) == 0:
		return "(the image's own)"
	case len(command) == 3 && command[0] == "/bin/sh" && command[1] == "-c":
		return format.OneLine(command[2])
	}
	return format.OneLine(fmt.Sprint(command))
}
