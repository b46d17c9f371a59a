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
)

// AutoscaleVerb returns the command "paas autoscale".
func AutoscaleVerb() *command.Verb {
	return &command.Verb{Name: "autoscale", Group: command.GroupChange, Summary: "let load decide how many replicas there are",
		Examples: []string{"paas autoscale set web --min 2 --max 20 --cpu 70", "paas autoscale explain"},
		Verbs: []*command.Verb{
			{Name: "set", Summary: "scale a process type by its load", Args: "TYPE", Takes: command.One,
				Needs: command.NeedsApp, Changes: true, Run: setAutoscale,
				About: "The target that asks for most replicas wins. More load is followed within seconds, less load when it\n" +
					"has lasted for --down-window. What is not named stays as it is; a target of 0 is taken away.",
				Flags: []cli.Flag{
					&cli.IntFlag{Name: "min", Usage: "at least `N` replicas; with 0 web sleeps without requests",
						DefaultText: "1"},
					&cli.IntFlag{Name: "max", Usage: "at most `N` replicas",
						DefaultText: strconv.Itoa(cluster.DefaultMaxReplicas)},
					&cli.IntFlag{Name: "cpu", Usage: "`PERCENT` of the processors that a replica reserves, or of one",
						DefaultText: "70, without any other target"},
					&cli.IntFlag{Name: "memory", Usage: "`PERCENT` of a replica's memory limit"},
					&cli.IntFlag{Name: "host-cpu", Usage: "`PERCENT` of the processors of the hosts that replicas run on"},
					&cli.IntFlag{Name: "rps", Usage: "`N` requests per second for each replica"},
					&cli.IntFlag{Name: "in-flight", Usage: "`N` requests at a time for each replica"},
					&cli.DurationFlag{Name: "p95", Usage: "`TIME` after which all but a twentieth of the answers have begun"},
					&cli.DurationFlag{Name: "down-window", Usage: "`TIME` that less load has to last", DefaultText: "5m"},
					&cli.DurationFlag{Name: "idle",
						Usage: "`TIME` without a request after which web sleeps, with --min 0", DefaultText: "10m"},
					&cli.StringSliceFlag{Name: "schedule",
						Usage: "`CRON=MIN`: at least MIN replicas from that time on (UTC), until the next line applies; may be repeated; '' takes all away"},
					&cli.StringFlag{Name: "query",
						Usage: "`PROMQL` over the app's own metrics whose answer is one number; '' takes it away"},
					&cli.Float64Flag{Name: "target", Usage: "`N` of that number for each replica"},
				}, Examples: []string{"paas autoscale set web --min 2 --max 20 --cpu 70",
					"paas autoscale set web --rps 50 --p95 250ms", "paas autoscale set web --min 0 --idle 30m",
					"paas autoscale set web --schedule '0 8 * * mon-fri=5' --schedule '0 20 * * *=1'"}},
			{Name: "show", Aliases: []string{"list", "ls"}, Summary: "list limits, targets and replicas",
				Needs: command.NeedsApp, Run: showAutoscale, Examples: []string{"paas autoscale show"}},
			{Name: "explain", Summary: "say why there are so many replicas", Args: "[TYPE]", Takes: command.UpToOne,
				Needs: command.NeedsApp, Run: explainAutoscale, Examples: []string{"paas autoscale explain web"}},
			{Name: "history", Summary: "list what load has changed", Needs: command.NeedsApp, Run: autoscaleHistory,
				Examples: []string{"paas autoscale history"}},
			{Name: "off", Summary: "scale a process type by hand again", Args: "TYPE", Takes: command.One,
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
	o.Printf("Nothing of %s is scaled by its load.\n", app)
	o.Notef("begin with: paas autoscale set web --cpu %d\n", cluster.DefaultCPUPercent)
}

func explainAutoscale(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Autoscales(ctx, in.App)
	if err != nil {
		return err
	}
	if t := cluster.ProcessType(in.Arg(0)); t != "" {
		if list = slices.DeleteFunc(list, func(a api.AutoscaleInfo) bool { return a.Type != t }); len(list) == 0 {
			return cluster.NotFound("autoscale", "%s of app %s is not scaled by its load", t, in.App).
				WithHint("begin with: paas autoscale set " + string(t) + " --cpu 70")
		}
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			printNoAutoscale(o, in.App)
		}
		for _, a := range list {
			o.Printf("%s has %d of %d to %d replicas: %s\n", a.Type, a.Replicas, a.At(time.Now()).Min, a.Max,
				api.OneLine(a.Why))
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
	return in.Print(now, func(o *display.Output) {
		o.Done("%s is scaled by its load from now on: %s", t, now.Autoscale)
	})
}

// joinSchedule rejoins schedule lines that the flag parser split at commas.
func joinSchedule(parts []string) (lines []string) {
	line := ""
	for _, part := range parts {
		if line += part; strings.Contains(part, "=") {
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
	return in.Print(struct{}{}, func(o *display.Output) { o.Done("%s stays as it is: change it with paas scale %s=N", t, t) })
}

func autoscaleHistory(ctx context.Context, in *command.Invocation) error {
	all, err := in.Client.Events(ctx, in.App, 1000)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(e cluster.Event) bool { return !strings.HasPrefix(e.Action, "autoscale.") })
	return in.Print(all, func(o *display.Output) { observe.PrintEvents(o, all) })
}
