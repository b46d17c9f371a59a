package cli

import (
	"context"
	"strings"
	"unicode/utf8"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

func runsVerb() *verb {
	return &verb{name: "runs", group: groupLook, summary: "one-off commands that run now; stop them", needs: needsApp,
		examples: []string{"paas runs", "paas runs stop run.4711"},
		verbs: []*verb{
			{name: "list", aliases: []string{"ls"}, summary: "list the one-off commands that run", needs: needsApp, examples: []string{"paas runs list -a blog"}, run: listRuns},
			{name: "stop", summary: "stop a one-off command", args: "NAME", takes: one, needs: needsApp, changes: true,
				examples: []string{"paas runs stop run.4711 -a blog"}, run: stopRun},
		}}
}

// startRun starts a command that goes on without this program.
func startRun(ctx context.Context, in *invocation, env map[string]cluster.Redacted) error {
	if err := wordsAreText(in); err != nil {
		return err
	}
	run, err := in.client.StartRun(ctx, in.app, api.StartRun{Command: in.args, Env: env})
	if err != nil {
		return err
	}
	return in.print(run, func(o *display.Output) {
		o.Done("%s runs on %s", run.Instance, run.NodeName)
		app := " -a " + string(in.app)
		o.Notef("  Output: paas logs run --follow%s\n  Stop:   paas runs stop %s%s\n  Its end is listed by: paas events%s\n", app, run.Instance, app, app)
	})
}

// wordsAreText refuses a command that no program could be given.
func wordsAreText(in *invocation) error {
	for i, word := range in.args {
		if !utf8.ValidString(word) || strings.ContainsRune(word, 0) {
			return cluster.Invalid("command", "word %d of the command is not text", i+1).Because("it holds a NUL byte, or bytes that are not UTF-8").
				WithHint("send it through stdin: paas run -- COMMAND < FILE")
		}
	}
	return nil
}

func listRuns(ctx context.Context, in *invocation) error {
	list, err := in.client.Runs(ctx, in.app)
	if err != nil {
		return err
	}
	return in.print(list, func(o *display.Output) {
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

func stopRun(ctx context.Context, in *invocation) error {
	if err := in.client.StopRun(ctx, in.app, in.arg(0)); err != nil {
		return err
	}
	if in.out.JSON {
		return in.out.Object(map[string]string{"stopped": in.arg(0)})
	}
	in.out.Done("%s is stopped", in.arg(0))
	return nil
}
