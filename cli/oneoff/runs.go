package oneoff

import (
	"context"
	"strings"
	"unicode/utf8"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// RunsVerb returns the command "paas runs".
func RunsVerb() *command.Verb {
	return &command.Verb{Name: "runs", Group: command.GroupLook, Summary: "one-off commands that run now; stop them",
		Needs:    command.NeedsApp,
		Examples: []string{"paas runs", "paas runs stop run.4711"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list the one-off commands that run",
				Needs: command.NeedsApp, Examples: []string{"paas runs list -a blog"}, Run: listRuns},
			{Name: "stop", Summary: "stop a one-off command", Args: "NAME", Takes: command.One, Needs: command.NeedsApp,
				Changes:  true,
				Examples: []string{"paas runs stop run.4711 -a blog"}, Run: stopRun},
		}}
}

// startRun starts a detached command.
func startRun(ctx context.Context, in *command.Invocation, env map[string]cluster.Redacted) error {
	if err := checkCommandText(in); err != nil {
		return err
	}
	run, err := in.Client.StartRun(ctx, in.App, api.StartRun{Command: in.Args, Env: env})
	if err != nil {
		return err
	}
	return in.Print(run, func(o *display.Output) {
		o.Done("%s runs on %s", run.Instance, run.NodeName)
		app := " -a " + string(in.App)
		o.Notef("  Output: paas logs run --follow%s\n  Stop:   paas runs stop %s%s\n  Its end is listed by: paas events%s\n",
			app, run.Instance, app, app)
	})
}

// checkCommandText rejects arguments that contain NUL bytes or invalid UTF-8.
func checkCommandText(in *command.Invocation) error {
	for i, word := range in.Args {
		if !utf8.ValidString(word) || strings.ContainsRune(word, 0) {
			return cluster.Invalid("command", "word %d of the command is not text", i+1).
				Because("it holds a NUL byte, or bytes that are not UTF-8").
				WithHint("send it through stdin: paas run -- COMMAND < FILE")
		}
	}
	return nil
}

func listRuns(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Runs(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No one-off command runs.\n")
			return
		}
		var rows [][]string
		for _, r := range list {
			how := "attached"
			if r.Detached {
				how = "detached"
			}
			rows = append(rows, []string{r.Instance, r.Release.String(), r.NodeName, how, r.StartedBy, display.Ago(r.StartedAt)})
		}
		o.Table([]string{"NAME", "RELEASE", "NODE", "HOW", "BY", "STARTED"}, rows)
	})
}

func stopRun(ctx context.Context, in *command.Invocation) error {
	if err := in.Client.StopRun(ctx, in.App, in.Arg(0)); err != nil {
		return err
	}
	if in.Out.JSON {
		return in.Out.Object(map[string]string{"stopped": in.Arg(0)})
	}
	in.Out.Done("%s is stopped", in.Arg(0))
	return nil
}
