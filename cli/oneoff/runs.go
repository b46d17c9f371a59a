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

// JobVerbs returns the commands "runs" and "cancel" of "paas jobs".
func JobVerbs() []*command.Verb {
	return []*command.Verb{
		{Name: "runs", Summary: "list running one-off jobs", Needs: command.NeedsApp,
			Examples: []string{"paas jobs runs -a blog"}, Run: listRuns},
		{Name: "cancel", Summary: "stop a one-off job or a run of a cron job", Args: "RUN", Takes: command.One, Needs: command.NeedsApp,
			Changes: true, Examples: []string{"paas jobs cancel run.4711 -a blog"}, Run: stopRun},
	}
}

// RunsVerb returns the hidden command "paas runs", the earlier spelling of JobVerbs.
func RunsVerb() *command.Verb {
	verbs := JobVerbs()
	verbs[0].Name, verbs[0].Aliases, verbs[1].Name = "list", []string{"ls"}, "stop"
	return &command.Verb{Name: "runs", Hidden: true, Summary: "list and stop one-off jobs", Verbs: verbs}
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
		o.Done("%s started on %s", run.Instance, run.NodeName)
		app := " -a " + string(in.App)
		o.Notef("  Logs:   paas logs run --follow%s\n  Stop:   paas jobs cancel %s%s\n  Result: paas events%s\n",
			app, run.Instance, app, app)
	})
}

// checkCommandText rejects arguments that contain NUL bytes or invalid UTF-8.
func checkCommandText(in *command.Invocation) error {
	for i, word := range in.Args {
		if !utf8.ValidString(word) || strings.ContainsRune(word, 0) {
			return cluster.Invalid("command", "argument %d of the command is not valid text", i+1).
				Because("it contains a NUL byte or invalid UTF-8").
				WithHint("pass the data on stdin: paas run -- COMMAND < FILE")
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
			o.Notef("No one-off jobs are running.\n")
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
		o.Table([]string{"NAME", "RELEASE", "NODE", "MODE", "BY", "STARTED"}, rows)
	})
}

func stopRun(ctx context.Context, in *command.Invocation) error {
	if err := in.Client.StopRun(ctx, in.App, in.Arg(0)); err != nil {
		return err
	}
	if in.Out.JSON {
		return in.Out.Object(map[string]string{"stopped": in.Arg(0)})
	}
	in.Out.Done("%s stopped", in.Arg(0))
	return nil
}
