package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"paas/cli/display"
	"paas/cluster"
)

func releasesVerb() *verb {
	limit := &cli.IntFlag{Name: "num", Aliases: []string{"n"}, Usage: "`N` newest", Value: 15}
	return &verb{name: "releases", group: groupLook, summary: "versions of an app: code, config, who, when", needs: needsApp, flags: []cli.Flag{limit},
		examples: []string{"paas releases", "paas releases info v7"}, run: listReleases,
		verbs: []*verb{
			{name: "list", aliases: []string{"ls"}, summary: "list releases, newest first", needs: needsApp, flags: []cli.Flag{limit},
				examples: []string{"paas releases list -n 50"}, run: listReleases},
			{name: "info", aliases: []string{"show"}, summary: "show one release", args: "[VERSION]", takes: upToOne, needs: needsApp,
				examples: []string{"paas releases info v7"}, run: showRelease},
			releaseOutputVerb(),
		}}
}

func listReleases(ctx context.Context, in *invocation) error {
	list, err := in.client.Releases(ctx, in.app, in.Int("num"))
	if err != nil {
		return err
	}
	if in.out.JSON {
		return in.out.Object(list)
	}
	app, err := in.client.App(ctx, in.app)
	if err != nil {
		return err
	}
	o := in.out
	if len(list) == 0 {
		o.Notef("No releases yet.\n")
		o.Next("git push paas main")
		return nil
	}
	var rows [][]string
	for _, r := range list {
		rows = append(rows, []string{r.Version.String(), o.State(releaseState(&r, &app.App)), display.OneLine(r.Description), r.CreatedBy, display.Ago(r.CreatedAt)})
	}
	o.Table([]string{"RELEASE", "STATE", "DESCRIPTION", "BY", "WHEN"}, rows)
	return nil
}

// releaseState is what became of a release, in one word.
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

func showRelease(ctx context.Context, in *invocation) error {
	version, err := releaseArgument(ctx, in)
	if err != nil {
		return err
	}
	r, err := in.client.Release(ctx, in.app, version)
	if err != nil {
		return err
	}
	return in.print(r, func(o *display.Output) {
		pairs := [][2]string{{"Release", r.Version.String()}, {"State", r.State.String()}, {"What", display.OneLine(r.Description)},
			{"By", r.CreatedBy}, {"When", r.CreatedAt.Local().Format(time.DateTime)}}
		for _, p := range [][2]string{{"Commit", r.Commit}, {"Build", string(r.Build)}, {"Image", r.Image.Repository + "@" + r.Image.Digest}, {"Config", display.Join(slices.Sorted(maps.Keys(r.Config)))}} {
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
func releaseArgument(ctx context.Context, in *invocation) (cluster.ReleaseVersion, error) {
	if s := in.arg(0); s != "" {
		return cluster.ParseReleaseVersion(s)
	}
	app, err := in.client.App(ctx, in.app)
	if err != nil {
		return 0, err
	}
	if app.Current == 0 {
		return 0, cluster.NotFound("release", "app %s has no release yet", in.app).WithHint("deploy it: git push paas main")
	}
	return app.Current, nil
}

func commandText(command []string) string {
	switch {
	case len(command) == 0:
		return "(the image's own)"
	case len(command) == 3 && command[0] == "/bin/sh" && command[1] == "-c":
		return display.OneLine(command[2])
	}
	return display.OneLine(fmt.Sprint(command))
}
