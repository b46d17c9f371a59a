package observe

import (
	"context"
	"errors"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// EventsVerb returns the command "paas events".
func EventsVerb() *command.Verb {
	return &command.Verb{Name: "events", Group: command.GroupLook, Summary: "show the audit log of changes",
		Needs: command.NeedsServer, Run: events,
		Flags: append(command.AppFlags(),
			&cli.BoolFlag{Name: "follow", Aliases: []string{"f"}, Usage: "stream new events until Ctrl-C"},
			&cli.BoolFlag{Name: "all", Usage: "show all apps and the cluster, even in an app's directory"},
			&cli.IntFlag{Name: "num", Aliases: []string{"n"}, Usage: "`N`: number of recent events to show", Value: 50},
			&cli.StringSliceFlag{Name: "action", Usage: "`ACTION`: only these, such as config.set or just config; repeatable"},
			&cli.StringFlag{Name: "search", Usage: "`WORDS`: only events whose text, actor or app contains all of them"}),
		Examples: []string{"paas events", "paas events --all --action config --search maria", "paas events -f --all --json"}}
}

func events(ctx context.Context, in *command.Invocation) error {
	if n := in.Int("num"); n < 1 || n > 1000 {
		return cluster.Invalid("num", "--num %d is out of range", n).Because("it must be between 1 and 1000").
			WithHint("search older events with: paas logs --all --source audit --since 365d")
	}
	if err := selectApp(ctx, in); err != nil {
		return err
	}
	q := api.EventQuery{App: in.App, Limit: in.Int("num"), Action: in.StringSlice("action"), Search: in.String("search")}
	filtered := q.Search != "" || q.Action != nil
	since := uint64(0)
	if filtered && in.Bool("follow") { // the stream starts after the newest event, even if none matches
		newest, err := in.Client.Events(ctx, in.App, 1)
		if err != nil {
			return err
		}
		if len(newest) > 0 {
			since = newest[0].Index
		}
	}
	page, err := in.Client.ListEvents(ctx, q)
	if err != nil {
		return err
	}
	list, matches := page.Items, q.Filter()
	if !in.Bool("follow") {
		return in.Print(list, func(o *display.Output) {
			if len(list) == 0 && filtered {
				o.Notef("No events match.\n")
			}
			if len(list) == 0 && q.Action != nil {
				o.Notef("To see the names of actions, run: paas events --json\n")
			}
			PrintEvents(o, list)
		})
	}
	for _, e := range list {
		since = max(since, e.Index)
		if err := printEvent(in, e); err != nil {
			return err
		}
	}
	err = in.Client.FollowEvents(ctx, in.App, since, func(e cluster.Event) error {
		if e.Action != "gap" && !matches(&e) { // the lost events may have matched
			return nil
		}
		return printEvent(in, e)
	})
	if ctx.Err() != nil && (err == nil || errors.Is(err, context.Canceled)) {
		return display.ExitStatus(display.ExitInterrupted)
	}
	return err
}

func printEvent(in *command.Invocation, e cluster.Event) error {
	if in.Out.JSON {
		return in.Out.Line(e)
	}
	PrintEvents(in.Out, []cluster.Event{e})
	return nil
}

// PrintEvents prints one line per event.
func PrintEvents(o *display.Output, list []cluster.Event) {
	for _, e := range list {
		at := e.At.UTC().Format(time.RFC3339)
		if !o.OutTTY {
			o.Printf("%s\t%s\t%s\t%s\t%s\n", at, e.Actor, e.Action, e.App, format.OneLine(e.Text))
			continue
		}
		o.Printf("%s  %-14s %s\n", o.OutStyle.Dim(format.LocalTime(e.At)), e.Actor, format.OneLine(e.Text))
	}
}
