package apps

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// ScaleVerb returns the command "paas scale".
func ScaleVerb() *command.Verb {
	return &command.Verb{Name: "scale", Group: command.GroupChange, Summary: "set the number of replicas: web=3 worker+1",
		Args:  "[TYPE=N | TYPE+N | TYPE-N]...",
		Takes: command.ZeroOrMore, Needs: command.NeedsApp, Flags: command.WaitFlags(), Run: scale,
		About: "Without arguments, prints the current scale in the same format. If the replicas do not fit on the\n" +
			"nodes, the command reports the shortfall and changes nothing (exit 7).",
		Examples: []string{"paas scale web=3", "paas scale web+1 worker-1", "paas scale -a blog"}}
}

// scaleRE is TYPE, an operator and a number.
var scaleRE = cluster.Pattern(`^([A-Za-z0-9_-]*[A-Za-z0-9_])([=:+-])([0-9]{1,9})$`)

// parseScale reads "web=3", which may be written "web:3", "worker+1" and "web-1".
func parseScale(words []string) (api.Scale, error) {
	var s api.Scale
	for i, w := range words {
		m := scaleRE().FindStringSubmatch(w)
		if m == nil {
			return s, noQuantity(w, words[i+1:])
		}
		n, err := strconv.Atoi(m[3])
		if err != nil {
			return s, cluster.Invalid("scale", "invalid number of replicas in %q", w).Because("%v", err)
		}
		if m[2] == "-" {
			n = -n
		}
		s.Changes = append(s.Changes,
			api.ScaleChange{Type: cluster.ProcessType(m[1]), Quantity: n, Relative: m[2] == "+" || m[2] == "-"})
	}
	return s, nil
}

// noQuantity returns the error for an argument that is not TYPE=N. rest holds the following arguments.
func noQuantity(word string, rest []string) error {
	isNumber := func(w string) bool { return w != "" && len(w) < 10 && strings.Trim(w, "0123456789") == "" }
	hint := "use TYPE=N, TYPE+N or TYPE-N: paas scale web=3 worker+1"
	switch typed := cluster.ProcessType(word).Validate() == nil; {
	case isNumber(word):
		return cluster.Invalid("scale", "missing process type").WithHint("specify one: paas scale web=" + word)
	case word == "count" || word == "memory" || word == "vm" || word == "show":
		return cluster.Invalid("scale", "paas scale has no command %q", word).WithFix("did you mean", "%s", flyScale(word, cmp.Or(rest...)))
	case typed && len(rest) > 0 && isNumber(rest[0]):
		return cluster.Invalid("scale", "missing number of replicas for %s", word).WithFix("did you mean", "paas scale %s=%s", word, rest[0])
	case typed && len(rest) > 0 && scaleRE().MatchString(rest[0]) && cluster.AppName(word).Validate() == nil:
		return cluster.Invalid("scale", "missing number of replicas for %s", word).
			WithFixes(cluster.Fix{Text: hint}, command.SelectApp(cluster.AppName(word)))
	case !typed:
		return cluster.Invalid("scale", "invalid number of replicas in %q", word).WithHint(hint)
	}
	return cluster.Invalid("scale", "missing number of replicas for %s", word).WithHint(hint)
}

// flyScale returns the equivalent of a sub-command of "fly scale".
func flyScale(sub, value string) string {
	_, err := strconv.ParseUint(value, 10, 32)
	_, isSize := cluster.ParseBytes(value)
	switch {
	case sub == "show":
		return "paas ps"
	case sub == "count" && err == nil:
		return "paas scale web=" + value
	case sub == "count" && scaleRE().MatchString(value):
		return "paas scale " + value
	case sub == "count":
		return "paas scale web=N"
	case sub == "memory" && err == nil:
		return "paas ps resize web --memory " + value + "M"
	case sub == "memory" && isSize:
		return "paas ps resize web --memory " + value
	}
	return "paas ps resize web --memory SIZE --cpu CORES"
}

func scale(ctx context.Context, in *command.Invocation) error {
	if len(in.Args) == 0 {
		list, err := in.Client.Processes(ctx, in.App)
		if err != nil {
			return err
		}
		return in.Print(list.Formation, func(o *display.Output) { o.Printf("%s\n", formation(list)) })
	}
	change, err := parseScale(in.Args)
	if err != nil {
		return err
	}
	in.Header()
	if err := confirmScaleDown(ctx, in, change); err != nil {
		return err
	}
	began := time.Now()
	list, err := in.Client.Scale(ctx, in.App, change)
	if err != nil {
		return err
	}
	in.ShowWarnings(ctx)
	if !in.Bool("detach") {
		if err := AwaitSettled(ctx, in, change.Types()); err != nil {
			return err
		}
	}
	if in.JSONStream() {
		return nil
	}
	settled := list
	if !in.Bool("detach") {
		if settled, err = in.Client.Processes(ctx, in.App); err != nil {
			return err
		}
	}
	return in.Print(settled, func(o *display.Output) {
		var parts []string
		for _, c := range change.Changes {
			if part := fmt.Sprintf("%s scaled to %d", c.Type, list.Formation[c.Type]); !slices.Contains(parts, part) {
				parts = append(parts, part)
			}
		}
		o.Done("%s  %s", strings.Join(parts, ", "), o.OutStyle.Dim(format.Elapsed(time.Since(began))))
		printStopped(in, list)
		warnAvoided(o, settled)
	})
}

// confirmScaleDown warns of the unsaved files of the process types that lose replicas.
func confirmScaleDown(ctx context.Context, in *command.Invocation, change api.Scale) error {
	list, err := in.Client.Processes(ctx, in.App)
	if err != nil { // the change itself reports that
		return nil
	}
	var types []cluster.ProcessType
	for _, c := range change.Changes {
		if c.Relative && c.Quantity < 0 || !c.Relative && c.Quantity < list.Formation[c.Type] {
			types = append(types, c.Type)
		}
	}
	if len(types) == 0 {
		return nil
	}
	return in.ConfirmFileLoss(ctx, types...)
}

// AwaitSettled waits until the replicas of the types match their desired state. No types means all.
func AwaitSettled(ctx context.Context, in *command.Invocation, types []cluster.ProcessType) error {
	leave := func() command.DetachNotice {
		return command.DetachNotice{Message: "the change to " + string(in.App) + " continues in the background",
			Hint: "see: paas ps -a " + string(in.App)}
	}
	return in.Follow(ctx, leave, func(ctx context.Context, report func(api.Progress)) error {
		return in.Client.Settle(ctx, in.App, types, report)
	})
}
