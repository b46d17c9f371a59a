package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"paas/cli/display"
	"paas/cluster"
)

func buildsVerb() *verb {
	return &verb{name: "builds", group: groupLook, summary: "builds and their logs",
		examples: []string{"paas builds", "paas builds log"},
		verbs: []*verb{
			{name: "list", aliases: []string{"ls"}, summary: "list builds, newest first", needs: needsApp, examples: []string{"paas builds list"}, run: listBuilds},
			{name: "log", aliases: []string{"logs"}, summary: "print a build's log, following it while it runs", args: "[BUILD]", takes: upToOne, needs: needsApp,
				about: "Without BUILD it is the newest one.", examples: []string{"paas builds log", "paas builds log b-12"}, run: buildLog},
			{name: "cancel", summary: "stop a build", args: "[BUILD]", takes: upToOne, needs: needsApp, changes: true,
				examples: []string{"paas builds cancel b-12"}, run: cancelBuild},
		}}
}

func listBuilds(ctx context.Context, in *invocation) error {
	list, err := in.client.Builds(ctx, in.app)
	if err != nil {
		return err
	}
	return in.print(list, func(o *display.Output) {
		var rows [][]string
		for _, b := range list {
			took := time.Since(b.CreatedAt)
			if !b.FinishedAt.IsZero() {
				took = b.FinishedAt.Sub(b.CreatedAt)
			}
			note := b.Reason
			if b.Failure != "" {
				note = b.Failure
			}
			rows = append(rows, []string{string(b.ID), o.State(buildState(b.State)), b.Method, shortHash(b.Commit), display.ShortDuration(took), display.Ago(b.CreatedAt), display.OneLine(note), baseText(b.Bases)})
		}
		if len(rows) == 0 {
			o.Notef("No builds yet.\n")
			return
		}
		o.Table([]string{"BUILD", "STATE", "METHOD", "COMMIT", "TOOK", "WHEN", "NOTE", "BASE"}, rows)
	})
}

// baseText names the last of the images that a build began with, which its own image stands on,
// and counts the others: "debian:bookworm-slim@89bc66e +1".
func baseText(bases []cluster.Base) string {
	if len(bases) == 0 {
		return "-"
	}
	last := bases[len(bases)-1]
	text := last.Name
	if _, digest, _ := strings.Cut(last.Digest, ":"); !strings.Contains(text, "@") {
		text += "@" + digest[:min(7, len(digest))]
	}
	if more := len(bases) - 1; more > 0 {
		text += fmt.Sprintf(" +%d", more)
	}
	return display.OneLine(text)
}

func buildState(s cluster.BuildState) (display.Glyph, string) {
	switch s {
	case cluster.BuildSucceeded:
		return display.Good, s.String()
	case cluster.BuildFailed:
		return display.Bad, s.String()
	case cluster.BuildCancelled:
		return display.Idle, s.String()
	}
	return display.Busy, s.String()
}

func shortHash(commit string) string {
	if commit == "" {
		return "-"
	}
	return commit[:min(7, len(commit))]
}

// buildArgument is the argument, or the app's newest build.
func buildArgument(ctx context.Context, in *invocation) (cluster.BuildID, error) {
	if id := in.arg(0); id != "" {
		return cluster.BuildID(id), nil
	}
	list, err := in.client.Builds(ctx, in.app)
	if err != nil {
		return "", err
	}
	if len(list) == 0 {
		return "", cluster.NotFound("build", "app %s has no build yet", in.app).WithHint("deploy it: git push paas main")
	}
	return list[0].ID, nil
}

func buildLog(ctx context.Context, in *invocation) error {
	id, err := buildArgument(ctx, in)
	if err != nil {
		return err
	}
	err = in.client.BuildLog(ctx, in.app, id, in.out.Out)
	if ctx.Err() != nil && isDone(ctx, err) {
		return display.ExitStatus(display.ExitInterrupted)
	}
	return err
}

func cancelBuild(ctx context.Context, in *invocation) error {
	id, err := buildArgument(ctx, in)
	if err != nil {
		return err
	}
	if err := in.client.CancelBuild(ctx, in.app, id); err != nil {
		return err
	}
	b, err := in.client.Build(ctx, in.app, id)
	if err != nil {
		return err
	}
	return in.print(b, func(o *display.Output) { o.Done("build %s is stopped", id) })
}
