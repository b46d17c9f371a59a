package host

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

func whatIfVerb() *command.Verb {
	return &command.Verb{Name: "what-if", Summary: "predict the loss of a node or zone, or plan capacity",
		Needs: command.NeedsServer, Run: whatIf,
		About: "Runs the scheduler on a copy of the cluster state, and changes nothing. Without --lose, it shows the\n" +
			"worst node and the worst zone. With one server, it shows what the backup bucket could restore.\n\n" +
			"Each flag can be repeated. Nodes are added and apps are scaled first; then all losses happen together.\n" +
			"--add takes the keys count, zone, memory (for apps), role (agent, router or server) and like (a node\n" +
			"whose size, zone and labels are copied). By default it adds 1 agent of the size of the largest node.",
		Flags: []cli.Flag{
			&cli.StringSliceFlag{Name: "lose", Usage: "`NODES`: the nodes that fail, as node=NAME or zone=NAME"},
			&cli.StringSliceFlag{Name: "add", Usage: "`NODES`: new nodes, such as count=2,zone=b,memory=8G"},
			&cli.StringSliceFlag{Name: "scale", Usage: "`REPLICAS`: a number of replicas, as APP=COUNT or APP/PROCESS=COUNT"},
		},
		Examples: []string{"paas cluster what-if", "paas cluster what-if --lose zone=b",
			"paas cluster what-if --scale shop/web=20 --add zone=c,memory=8G"}}
}

func whatIf(ctx context.Context, in *command.Invocation) error {
	for _, flag := range []string{"lose", "scale"} {
		if slices.ContainsFunc(in.Context.StringSlice(flag), func(text string) bool { return strings.Trim(text, ", \t\r\n") == "" }) {
			return cluster.Invalid("arguments", "--%s has no value", flag).WithHint("see the examples: paas cluster what-if --help")
		}
	}
	q := api.WhatIfQuery{Lose: in.StringSlice("lose"), Scale: in.StringSlice("scale"),
		Add: in.Context.StringSlice("add")} // a value contains commas
	w, err := in.Client.WhatIf(ctx, q)
	if err != nil {
		return err
	}
	return in.Print(w, func(o *display.Output) { printWhatIf(o, w) })
}

func printWhatIf(o *display.Output, w *api.WhatIf) {
	gap := ""
	section := func(heading string, rows [][]string) {
		o.Page(gap + heading + "\n")
		gap = "\n"
		if len(rows) > 0 {
			o.Table([]string{"NAME", "RESULT", "DETAILS"}, rows)
		}
	}
	if c := &w.Capacity; len(c.Added)+len(c.Processes) > 0 {
		section(capacityHeading(c), capacityRows(o, c))
	}
	var previous [][]string
	for _, l := range w.Losses {
		var rows [][]string
		if w.Capacity.Nodes > 1 { // with one node, everything stops
			rows = lossRows(o, &l)
		}
		if w.Bucket == nil || !w.Bucket.Set || l.Roles.ServersLeft > 0 {
			rows = append(rows, recoveryRows(o, l.Data)...)
		}
		heading := lossHeading(&l, w.Capacity.Nodes)
		if len(rows) > 0 && slices.EqualFunc(rows, previous, slices.Equal) { // as for a zone with one node
			heading, rows = heading+" The details are the same.", nil
		}
		section(heading, rows)
		previous = rows
	}
	if b := w.Bucket; b != nil && b.Set {
		section("A new cluster can be restored only from the bucket.", bucketRows(o, b))
	} else if b != nil {
		section("No bucket is set: "+b.State+".", nil)
	}
	if len(w.Advice) > 0 {
		o.Notef("\nTo improve this:\n")
	}
	for _, a := range w.Advice {
		o.Notef("  %s:\n    %s\n", a.Text, a.Command)
	}
}

func capacityHeading(c *api.CapacityForecast) string {
	if c.MissingBytes > 0 {
		return fmt.Sprintf("Before any loss, %s of memory is missing.", format.Memory(c.MissingBytes))
	}
	return fmt.Sprintf("Before any loss, %s of memory is free.", format.Memory(c.FreeBytes))
}

func capacityRows(o *display.Output, c *api.CapacityForecast) (rows [][]string) {
	for _, nodes := range c.Added {
		rows = append(rows, []string{"nodes", o.State(display.Good, "added"), nodes})
	}
	for _, p := range c.Processes {
		result, details := o.State(display.Good, "fits"), format.Count(p.Wanted, "replica")
		if len(p.Missing) > 0 {
			result, details = o.State(display.Bad, "short"), fmt.Sprintf("%d of %s: %s", p.Running, details, p.Reason)
		}
		rows = append(rows, []string{fmt.Sprintf("app %s/%s", p.App, p.Type), result, details})
	}
	return rows
}

func lossHeading(l *api.LossForecast, nodes int) string {
	text := "Without " + l.Title
	if l.Worst != "" && nodes > 1 {
		text += fmt.Sprintf(" (the worst %s to lose)", l.Worst)
	}
	text += ", " + l.Summary + "."
	if l.Untried > 0 {
		text += fmt.Sprintf(" Not tried: %s with a lower estimated risk.", format.Count(l.Untried, string(l.Worst)))
	}
	return text
}

func lossRows(o *display.Output, l *api.LossForecast) [][]string {
	r, result := l.Roles, map[bool]string{true: o.State(display.Good, "survives"), false: o.State(display.Bad, "lost")}
	rows := [][]string{{"quorum", result[r.Quorum], fmt.Sprintf("%d of %s left", r.ServersLeft, format.Count(r.Servers, "server"))}}
	if r.Routers > 0 {
		rows = append(rows, []string{"routing", result[r.RoutersLeft > 0],
			fmt.Sprintf("%d of %s left", r.RoutersLeft, format.Count(r.Routers, "router"))})
	}
	if v := l.Visitors; v != nil {
		glyph := map[bool]display.Glyph{true: display.Bad, false: display.Good}[v.Effect.Lasts()]
		rows = append(rows, []string{"visitors", o.State(glyph, string(v.Effect)), v.Reason})
	}
	return slices.Concat(rows, effectRows(o, "database", l.Databases), effectRows(o, "app", l.Apps))
}

// maxHarmlessRows limits the rows without lasting harm on a terminal, where they would push the others out of view.
const maxHarmlessRows = 10

func effectRows(o *display.Output, noun string, all []api.AppForecast) (rows [][]string) {
	harmless := 0
	for i, x := range all {
		glyph := display.Bad
		if !x.Effect.Lasts() {
			glyph, harmless = display.Good, harmless+1
		}
		if harmless > maxHarmlessRows && o.Columns() > 0 {
			return append(rows, []string{format.Count(len(all)-i, "more "+noun), o.State(glyph, "survives"), "--json lists all"})
		}
		if x.Temporary {
			glyph, x.Reason = display.Idle, x.Reason+" (temporary)"
		}
		rows = append(rows, []string{noun + " " + string(x.Name), o.State(glyph, string(x.Effect)), x.Reason})
	}
	return rows
}

func recoveryRows(o *display.Output, all []api.RecoveryForecast) (rows [][]string) {
	for _, x := range all {
		result := o.State(display.Bad, "lost")
		if x.Unknown {
			result = o.State(display.Idle, "unknown")
		} else if !x.Until.IsZero() {
			result, x.Text = o.State(display.Good, "saved"), fmt.Sprintf("%s (%s of backups)", x.Text, format.Bytes(x.Bytes))
		}
		rows = append(rows, []string{fmt.Sprintf("volume %s/%s", x.App, x.Volume), result, x.Text})
	}
	return rows
}

func bucketRows(o *display.Output, b *api.BucketForecast) (rows [][]string) {
	if b.URL != "" {
		key := map[cluster.KeyStatus]string{cluster.KeyRead: o.State(display.Good, "read"),
			cluster.KeyUnread: o.State(display.Bad, "unread"), cluster.KeyUnknown: o.State(display.Idle, "unknown")}[b.Key]
		rows = [][]string{{"bucket", o.State(display.Good, "set"), b.URL}, {"backup key", key, b.KeyText}}
	}
	state := o.State(display.Good, "saved")
	if b.StateAt.IsZero() {
		state = o.State(display.Bad, "missing")
	}
	return slices.Concat(rows, [][]string{{"cluster state", state, b.State}}, recoveryRows(o, b.Data))
}
