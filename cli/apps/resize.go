package apps

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/api/sizing"
	"paas/builder/schema"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

func resizeVerb() *command.Verb {
	return &command.Verb{Name: "resize", Summary: "change the memory or CPU of a process type", Args: "TYPE",
		Takes: command.One, Needs: command.NeedsApp, Changes: true, Run: resize, About: adjustAbout,
		Flags: command.WaitFlags(
			command.MemoryFlag(),
			&cli.StringFlag{Name: "reservation", Usage: "`SIZE`: memory to reserve for a replica, if less than its limit"},
			&cli.StringFlag{Name: "swap", Usage: "`SIZE`: swap that a replica may use in addition, or off"},
			&cli.StringFlag{Name: "restart-above", Usage: "`SIZE`: replace a replica that uses more memory, or off"},
			&cli.StringFlag{Name: "cpu", Usage: "`CORES`: CPU reservation of a replica, such as 0.5 or 500m, or off; not a limit"},
			&cli.StringFlag{Name: "cpu-limit", Usage: "`CORES`: most CPU that a replica may use, or off"},
			&cli.BoolFlag{Name: "suggested", Usage: "set the memory that the last week's use suggests"}),
		Examples: []string{"paas ps resize web --memory 1G --cpu 1", "paas ps resize web --memory 1G --reservation 256M",
			"paas ps resize web --suggested"}}
}

func suggestVerb() *command.Verb {
	return &command.Verb{Name: "suggest", Summary: "suggest memory sizes from the last week's use", Needs: command.NeedsApp,
		Run: suggest, Examples: []string{"paas ps suggest"}}
}

func resize(ctx context.Context, in *command.Invocation) (err error) {
	var m cluster.ManualSettings
	for _, size := range m.Sizes() {
		if *size.Value, err = readSize(in, size); err != nil {
			return err
		}
	}
	switch given := m != (cluster.ManualSettings{}); {
	case given && in.Bool("suggested"):
		return cluster.Invalid("process", "--suggested cannot be combined with a size").WithoutFlag("suggested")
	case given:
		return adjust(ctx, in, api.Resize(m))
	case in.Bool("suggested"):
		return resizeAsSuggested(ctx, in)
	}
	return cluster.Invalid("process", "no size was given").WithHint("for example: paas ps resize web --memory 1G")
}

// readSize returns the value of a size's flag, or 0.
func readSize(in *command.Invocation, size cluster.Size) (int64, error) {
	flag := strings.ReplaceAll(size.Name, "_", "-")
	parse, kind, examples := schema.ParseMemory, "a size from 8M to 4T", "512M or 2G"
	if size.Cores {
		parse, kind, examples = parseCores, "a number of cores", "2, 0.5 or 500m"
	}
	if size.Optional {
		examples += ", or off"
	}
	switch n, ok := parse(in.String(flag)); {
	case !in.IsSet(flag):
		return 0, nil
	case size.Optional && in.String(flag) == "off":
		return cluster.Off, nil
	case ok:
		return n, nil
	}
	return 0, cluster.Invalid("process", "--%s %s is not %s", flag, cluster.Quote(in.String(flag)), kind).WithHint("write it like " + examples)
}

// parseCores converts "0.5" or "500m" to milli-CPU.
func parseCores(text string) (milli int64, ok bool) {
	number, inMilli := strings.CutSuffix(text, "m")
	n, err := strconv.ParseFloat(number, 64)
	if !inMilli {
		n *= 1000
	}
	if err != nil || !(n >= 1 && n <= schema.MaxCPUMilli) {
		return 0, false
	}
	return int64(math.Round(n)), true
}

func suggestions(ctx context.Context, in *command.Invocation) (*api.ProcessList, []sizing.Suggestion, error) {
	list, err := in.Client.Processes(ctx, in.App)
	if err != nil {
		return nil, nil, err
	}
	all, err := sizing.Suggest(ctx, in.Client, list)
	return list, all, err
}

func resizeAsSuggested(ctx context.Context, in *command.Invocation) error {
	t := cluster.ProcessType(in.Arg(0))
	if err := t.Validate(); err != nil {
		return err
	}
	_, all, err := suggestions(ctx, in)
	switch i := slices.IndexFunc(all, func(s sizing.Suggestion) bool { return s.Type == t }); {
	case err != nil:
		return err
	case i < 0:
		return cluster.NotFound("process", "%s was not resized", t).Because("no replica of it was measured in the last week").
			WithFix("see which were", "paas ps suggest -a %s", in.App)
	case all[i].Fits():
		return in.Print(&api.DeployResult{App: in.App}, func(o *display.Output) { o.Done("the size of %s fits its use", t) })
	default:
		in.Out.Notef("Suggested for %s: %s\n", t, all[i])
		return adjust(ctx, in, all[i].Change)
	}
}

func suggest(ctx context.Context, in *command.Invocation) error {
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	if app.Service != nil {
		return cluster.Conflict("service", "%s is a database", in.App).Because("it adapts its caches to the memory that it gets").
			WithFix("to give it more", "paas databases scale %s --plan PLAN", in.App)
	}
	list, all, err := suggestions(ctx, in)
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) {
		if len(all) == 0 {
			o.Notef("No replica of %s was measured in the last week. A new one takes about a minute.\n", in.App)
			return
		}
		var rows [][]string
		for _, s := range all {
			p := list.Processes[s.Type]
			rows = append(rows, []string{string(s.Type), fmt.Sprint(s.Hours), format.Bytes(s.TypicalBytes), format.Bytes(s.PeakBytes),
				format.Memory(cmp.Or(p.ReservedBytes, p.MemoryBytes)), format.Memory(p.MemoryBytes), s.String()})
		}
		o.Table([]string{"TYPE", "HOURS", "TYPICAL", "PEAK", "RESERVED", "LIMIT", "SUGGESTED"}, rows)
		for _, s := range all {
			if !s.Fits() {
				o.Notef("To apply it: paas ps resize %s --suggested -a %s\n", s.Type, in.App)
			}
			if s.Change.MemoryBytes != 0 {
				o.Notef("If it leaks memory: paas ps resize %s --restart-above %dM -a %s\n", s.Type, list.Processes[s.Type].MemoryBytes*4/5>>20, in.App)
			}
		}
	})
}
