package apps

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/observe"
	"paas/cluster"
	"paas/cluster/format"
)

// AutoscaleVerb returns the command "paas autoscale".
func AutoscaleVerb() *command.Verb {
	return &command.Verb{Name: "autoscale", Group: command.GroupChange, Summary: "scale replicas automatically with load",
		Examples: []string{"paas autoscale set web --min 2 --max 20 --cpu 70", "paas autoscale explain"},
		Verbs: []*command.Verb{
			{Name: "set", Summary: "enable or change autoscaling for a process type", Args: "TYPE", Takes: command.One,
				Needs: command.NeedsApp, Changes: true, Run: setAutoscale,
				About: "With several targets, the one that needs the most replicas wins. The autoscaler scales up within\n" +
					"seconds, and scales down once load has been lower for --down-window. Omitted settings are unchanged.\n" +
					"Set a target to 0 to remove it.",
				Flags: []cli.Flag{
					&cli.IntFlag{Name: "min", Usage: "`N`: minimum number of replicas; 0 lets web scale to zero",
						DefaultText: "1"},
					&cli.IntFlag{Name: "max", Usage: "`N`: maximum number of replicas",
						DefaultText: strconv.Itoa(cluster.DefaultMaxReplicas)},
					&cli.IntFlag{Name: "cpu",
						Usage: "`PERCENT`: target CPU usage, relative to a replica's reservation, or else to " +
							"one core or a lower CPU limit",
						DefaultText: "70 if no other target is set"},
					&cli.IntFlag{Name: "memory", Usage: "`PERCENT`: target memory usage, relative to a replica's limit"},
					&cli.IntFlag{Name: "host-cpu", Usage: "`PERCENT`: target CPU usage of the nodes that run the replicas"},
					&cli.IntFlag{Name: "rps", Usage: "`N`: target requests per second per replica"},
					&cli.IntFlag{Name: "in-flight", Usage: "`N`: target concurrent requests per replica"},
					&cli.DurationFlag{Name: "p95", Usage: "`DURATION`: target p95 response time (to first byte), such as 250ms"},
					&cli.DurationFlag{Name: "down-window",
						Usage: "`DURATION`: how long load must stay lower before scaling down", DefaultText: "5m"},
					&cli.DurationFlag{Name: "idle",
						Usage: "`DURATION`: idle time before web scales to zero, with --min 0", DefaultText: "10m"},
					&cli.StringSliceFlag{Name: "schedule",
						Usage: "`CRON=MIN`: run at least MIN replicas from this time (UTC) until the next entry; " +
							"repeatable; '' clears the schedule"},
					&cli.StringFlag{Name: "query",
						Usage: "`PROMQL`: custom metric, a query on the app's own metrics that returns one number; '' removes it"},
					&cli.Float64Flag{Name: "target", Usage: "`N`: target value of --query per replica"},
				}, Examples: []string{"paas autoscale set web --min 2 --max 20 --cpu 70",
					"paas autoscale set web --rps 50 --p95 250ms", "paas autoscale set web --min 0 --idle 30m",
					"paas autoscale set web --schedule '0 8 * * mon-fri=5' --schedule '0 20 * * *=1'"}},
			{Name: "show", Aliases: []string{"list", "ls"}, Summary: "show autoscaling limits, targets and replicas",
				Needs: command.NeedsApp, Run: showAutoscale, Examples: []string{"paas autoscale show"}},
			{Name: "explain", Summary: "explain the current number of replicas", Args: "[TYPE]", Takes: command.UpToOne,
				Needs: command.NeedsApp, Run: explainAutoscale, Examples: []string{"paas autoscale explain web"}},
			{Name: "history", Summary: "list recent scaling decisions", Needs: command.NeedsApp, Run: autoscaleHistory,
				Examples: []string{"paas autoscale history"}},
			{Name: "off", Summary: "disable autoscaling for a process type", Args: "TYPE", Takes: command.One,
				Needs: command.NeedsApp, Changes: true, Run: endAutoscale, Examples: []string{"paas autoscale off web"}},
		}}
}

func showAutoscale(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Autoscales(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			printNoAutoscale(o, in.App)
			return
		}
		var rows [][]string
		for _, a := range list {
			rows = append(rows, []string{string(a.Type), strconv.Itoa(a.Replicas), a.Autoscale.String()})
		}
		o.Table([]string{"TYPE", "REPLICAS", "SCALED BY"}, rows)
	})
}

func printNoAutoscale(o *display.Output, app cluster.AppName) {
	o.Printf("Autoscaling is off for %s.\n", app)
	o.Notef("enable it: paas autoscale set web --cpu %d\n", cluster.DefaultCPUPercent)
}

func explainAutoscale(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Autoscales(ctx, in.App)
	if err != nil {
		return err
	}
	if t := cluster.ProcessType(in.Arg(0)); t != "" {
		if list = slices.DeleteFunc(list, func(a api.AutoscaleInfo) bool { return a.Type != t }); len(list) == 0 {
			return cluster.NotFound("autoscale", "autoscaling is off for %s of app %s", t, in.App).
				WithHint("enable it: paas autoscale set " + string(t) + " --cpu 70")
		}
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			printNoAutoscale(o, in.App)
		}
		for _, a := range list {
			o.Printf("%s has %d of %d to %d replicas: %s\n", a.Type, a.Replicas, a.At(time.Now()).Min, a.Max,
				format.OneLine(a.Why))
		}
	})
}

// setAutoscale applies the given flags to the current policy, or to the defaults if there is none.
func setAutoscale(ctx context.Context, in *command.Invocation) error {
	t := cluster.ProcessType(in.Arg(0))
	list, err := in.Client.Autoscales(ctx, in.App)
	if err != nil {
		return err
	}
	policy := cluster.Autoscale{Min: 1, Max: cluster.DefaultMaxReplicas}
	if i := slices.IndexFunc(list, func(a api.AutoscaleInfo) bool { return a.Type == t }); i >= 0 {
		policy = list[i].Autoscale
	} else if n := in.Int("min"); n > policy.Max {
		policy.Max = n
	}
	for name, to := range map[string]*int{"min": &policy.Min, "max": &policy.Max, "cpu": &policy.CPUPercent,
		"memory":   &policy.MemoryPercent,
		"host-cpu": &policy.HostCPUPercent, "rps": &policy.Requests, "in-flight": &policy.InFlight} {
		if in.IsSet(name) {
			*to = in.Int(name)
		}
	}
	for name, to := range map[string]*time.Duration{"p95": &policy.P95, "down-window": &policy.DownWindow, "idle": &policy.Idle} {
		if in.IsSet(name) {
			*to = in.Duration(name)
		}
	}
	if in.IsSet("schedule") {
		policy.Schedule = joinSchedule(in.StringSlice("schedule"))
	}
	if in.IsSet("query") {
		policy.Query = in.String("query")
	}
	if in.IsSet("target") || policy.Query == "" {
		policy.Target = in.Float64("target")
	}
	if policy.Min == 0 && policy.Idle == 0 && t == cluster.ProcessWeb {
		policy.Idle = cluster.DefaultIdle
	}
	if !policy.Targets() && !in.IsSet("cpu") {
		policy.CPUPercent = cluster.DefaultCPUPercent
	}
	if err := policy.ValidateFor(t); err != nil {
		return err
	}
	now, err := in.Client.SetAutoscale(ctx, in.App, t, policy)
	if err != nil {
		return err
	}
	in.ShowWarnings(ctx)
	return in.Print(now, func(o *display.Output) {
		o.Done("autoscaling enabled for %s: %s", t, now.Autoscale)
	})
}

// joinSchedule rejoins schedule lines that the flag parser split at commas.
func joinSchedule(parts []string) (lines []string) {
	line := ""
	for _, part := range parts {
		line += part
		if strings.Contains(part, "=") {
			lines, line = append(lines, line), ""
		} else if line != "" {
			line += ","
		}
	}
	if line != "" {
		lines = append(lines, strings.TrimSuffix(line, ","))
	}
	return lines
}

func endAutoscale(ctx context.Context, in *command.Invocation) error {
	t := cluster.ProcessType(in.Arg(0))
	if err := in.Client.EndAutoscale(ctx, in.App, t); err != nil {
		return err
	}
	return in.Print(struct{}{}, func(o *display.Output) {
		o.Done("autoscaling disabled for %s; scale it manually: "+
			"paas scale %s=N", t, t)
	})
}

func autoscaleHistory(ctx context.Context, in *command.Invocation) error {
	page, err := in.Client.ListEvents(ctx, api.EventQuery{App: in.App, Limit: 1000, Action: []string{"autoscale"}})
	if err != nil {
		return err
	}
	return in.Print(page.Items, func(o *display.Output) { observe.PrintEvents(o, page.Items) })
}
