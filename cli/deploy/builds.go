package deploy

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/logline"
)

// BuildsVerb returns the command "paas builds".
func BuildsVerb() *command.Verb {
	return &command.Verb{Name: "builds", Group: command.GroupLook, Summary: "list builds, show their logs, and explain how code is built",
		Examples: []string{"paas builds", "paas builds log"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list builds, newest first", Needs: command.NeedsApp,
				Examples: []string{"paas builds list"}, Run: listBuilds},
			{Name: "log", Aliases: []string{"logs"}, Summary: "print or follow the log of a build",
				Args: "[BUILD]", Takes: command.UpToOne, Needs: command.NeedsApp,
				About:    "BUILD defaults to the latest build. The output of an installation is shown only if it has failed.",
				Flags:    []cli.Flag{command.VerboseFlag()},
				Examples: []string{"paas builds log", "paas builds log b-12 --verbose"}, Run: buildLog},
			{Name: "cancel", Summary: "cancel a build", Args: "[BUILD]", Takes: command.UpToOne, Needs: command.NeedsApp,
				Changes:  true,
				Examples: []string{"paas builds cancel b-12"}, Run: cancelBuild},
			explainVerb(),
		}}
}

func listBuilds(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Builds(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		var rows [][]string
		for _, b := range list {
			note := b.Reason
			if b.Failure != "" {
				note = b.Failure
			}
			rows = append(rows, []string{string(b.ID), buildStateCell(o, &b), methodCell(o, &b), shortHash(b.Commit),
				format.Elapsed(b.Duration(time.Now())), display.Ago(b.CreatedAt), o.Cause(b.Excerpt, note), baseText(b.Bases)})
		}
		if len(rows) == 0 {
			o.Notef("No builds yet.\n")
			return
		}
		o.Table([]string{"BUILD", "STATE", "METHOD", "COMMIT", "DURATION", "WHEN", "NOTE", "BASE"}, rows)
	})
}

// baseText names a build's final base image and counts the others: "debian:bookworm-slim@89bc66e +1".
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
	return format.OneLine(text)
}

// methodCell fills the gap of a build that has failed before its method was known. Scripts get an empty field.
func methodCell(o *display.Output, b *cluster.Build) string {
	if b.Method == "" && o.OutTTY {
		return "-"
	}
	return b.Method
}

// buildStateCell shows the queue only on a terminal, because scripts wait while a build is "running".
func buildStateCell(o *display.Output, b *cluster.Build) string {
	if b.Queued && o.OutTTY {
		return o.State(display.Busy, "queued")
	}
	if b.Cause == cluster.CauseRehearsal && o.OutTTY {
		return o.State(display.Bad, b.FailureText())
	}
	return o.State(buildState(b.State))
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
func buildArgument(ctx context.Context, in *command.Invocation) (cluster.BuildID, error) {
	if id := in.Arg(0); id != "" {
		return cluster.BuildID(id), nil
	}
	list, err := in.Client.Builds(ctx, in.App)
	if err != nil {
		return "", err
	}
	if len(list) == 0 {
		return "", cluster.NotFound("build", "app %s has no builds yet", in.App).WithHint("deploy it: git push paas main")
	}
	return list[0].ID, nil
}

func buildLog(ctx context.Context, in *command.Invocation) error {
	id, err := buildArgument(ctx, in)
	if err != nil {
		return err
	}
	if in.Verbose() {
		err = in.Client.BuildLog(ctx, in.App, id, in.Out.Out)
	} else {
		lines := &logline.Writer{Line: api.BuildLogPrinter(in.Out.Out)}
		err = in.Client.BuildLog(ctx, in.App, id, lines)
		lines.Flush()
	}
	if ctx.Err() != nil && command.IsDone(ctx, err) {
		return display.ExitStatus(display.ExitInterrupted)
	}
	return err
}

func cancelBuild(ctx context.Context, in *command.Invocation) error {
	id, err := buildArgument(ctx, in)
	if err != nil {
		return err
	}
	if err := in.Client.CancelBuild(ctx, in.App, id); err != nil {
		return err
	}
	b, err := in.Client.Build(ctx, in.App, id)
	if err != nil {
		return err
	}
	return in.Print(b, func(o *display.Output) { o.Done("build %s cancelled", id) })
}
