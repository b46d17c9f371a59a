package observe

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster/format"
	"paas/internal/wait"
)

const (
	topEvery = 2 * time.Second
	// topReplicas limits how many replicas a terminal shows.
	topReplicas = 20
	// ClearScreen moves the cursor to the top left and clears the screen.
	ClearScreen = "\x1b[H\x1b[J"
)

// TopVerb returns the command "paas top".
func TopVerb() *command.Verb {
	return &command.Verb{Name: "top", Group: command.GroupLook,
		Summary: "show live resource usage of nodes, apps and replicas", Needs: command.NeedsServer, Run: top,
		Flags: append(command.AppFlags(), &cli.BoolFlag{Name: "all", Usage: "show all apps, even in an app's directory"},
			&cli.BoolFlag{Name: "once", Usage: "print once and exit; the default without a terminal"}),
		About:    "Values are 5-second averages, sorted busiest first. CPU is in cores: 0.5 is half a core.",
		Examples: []string{"paas top", "paas top -a blog --once", "paas top --json"}}
}

func top(ctx context.Context, in *command.Invocation) error {
	if err := selectApp(ctx, in); err != nil {
		return err
	}
	live := in.Out.OutTTY && !in.Out.JSON && !in.Bool("once")
	for {
		u, err := in.Client.Usage(ctx, in.App)
		if ctx.Err() != nil {
			return display.ExitStatus(display.ExitInterrupted)
		}
		if err != nil {
			return err
		}
		if live {
			in.Out.Printf("%s", ClearScreen)
		}
		if err := in.Print(u, func(o *display.Output) { printUsage(o, u, live) }); err != nil || !live {
			return err
		}
		if wait.Sleep(ctx, topEvery) != nil {
			return display.ExitStatus(display.ExitInterrupted)
		}
	}
}

// printUsage prints the tables of hosts, apps and replicas. Outside a terminal, the first column names the table.
func printUsage(o *display.Output, u *api.Usage, live bool) {
	var hosts, apps, replicas [][]string
	for _, h := range u.Hosts {
		hosts = append(hosts, []string{h.Name, h.Zone, fmt.Sprintf("%.0f%%", h.CPUPercent),
			fmt.Sprintf("%.0f%%", h.MemoryPercent), strconv.Itoa(h.Replicas)})
	}
	for _, a := range u.Apps {
		apps = append(apps, []string{string(a.App), strconv.Itoa(a.Replicas), CPUs(a.CPUMilli),
			format.Bytes(a.MemoryBytes), fmt.Sprintf("%.1f", a.Requests), Latency(a.P95)})
	}
	for i, r := range u.Replicas {
		if live && i == topReplicas {
			break
		}
		replicas = append(replicas,
			[]string{string(r.App) + " " + r.Instance, r.Node, CPUs(r.CPUMilli), format.Bytes(r.MemoryBytes),
				share(r.MemoryBytes, r.LimitBytes)})
	}
	for _, t := range []struct {
		kind string
		head []string
		rows [][]string
	}{
		{"host", []string{"NODE", "ZONE", "CPU", "MEMORY", "REPLICAS"}, hosts},
		{"app", []string{"APP", "REPLICAS", "CPU", "MEMORY", "REQUESTS/S", "P95"}, apps},
		{"replica", []string{"REPLICA", "NODE", "CPU", "MEMORY", "OF LIMIT"}, replicas},
	} {
		if len(t.rows) == 0 {
			continue
		}
		if !o.OutTTY {
			for i := range t.rows {
				t.rows[i] = append([]string{t.kind}, t.rows[i]...)
			}
		}
		o.Table(t.head, t.rows)
		if o.OutTTY {
			o.Printf("\n")
		}
	}
	if len(u.Hosts)+len(u.Replicas) == 0 {
		o.Notef("No replica metrics yet: no replicas are running, or the first values will arrive in a few seconds.\n")
		o.Next("paas top --all", "paas ps")
	}
}

// CPUs formats milli-CPU as a number of CPUs.
func CPUs(milli int64) string { return fmt.Sprintf("%.2f", float64(milli)/1000) }

// Latency formats a response time.
func Latency(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return format.Elapsed(d)
}

func share(part, whole int64) string {
	if whole == 0 {
		return "-"
	}
	return fmt.Sprintf("%d%%", 100*part/whole)
}

// selectApp sets in.App to the inferred app, if there is one and --all is not set.
func selectApp(ctx context.Context, in *command.Invocation) error {
	if in.AllApps() {
		return nil
	}
	found, err := in.InferApp(ctx)
	if err == nil {
		in.App = found.App
	}
	return err
}
