package apps

import (
	"context"
	"fmt"
	"maps"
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

func stopProcesses(ctx context.Context, in *command.Invocation) error {
	return switchProcesses(ctx, in, false)
}

func startProcesses(ctx context.Context, in *command.Invocation) error {
	return switchProcesses(ctx, in, true)
}

// processTypes parses the arguments as process types. It rejects a replica name with a specific error, because other
// tools stop and restart single replicas.
func processTypes(in *command.Invocation) (types []cluster.ProcessType, err error) {
	for _, w := range in.Args {
		t, slot, _ := strings.Cut(w, ".")
		if _, err := strconv.Atoi(slot); err == nil && cluster.ProcessType(t).Validate() == nil {
			command := "paas " + in.Verb.Path()
			return nil, cluster.Invalid("process_type", "%s is a single replica, not a process type", w).
				Because("%s applies to all replicas of a process type", command).
				WithHint(fmt.Sprintf("specify the type: %s %s -a %s", command, t, in.App))
		}
		types = append(types, cluster.ProcessType(w))
	}
	return types, nil
}

func switchProcesses(ctx context.Context, in *command.Invocation, start bool) error {
	types, err := processTypes(in)
	if err != nil {
		return err
	}
	began, change := time.Now(), api.Stop{Types: types, Start: start}
	list, err := in.Client.Stop(ctx, in.App, change)
	if err != nil {
		return err
	}
	if !in.Bool("detach") {
		if err := AwaitSettled(ctx, in, change.Types); err != nil {
			return err
		}
	}
	if in.JSONStream() {
		return nil
	}
	if in.Out.JSON && !in.Bool("detach") { // print the state after the change
		if list, err = in.Client.Processes(ctx, in.App); err != nil {
			return err
		}
	}
	return in.Print(list, func(o *display.Output) {
		what, took := string(in.App), o.OutStyle.Dim(format.Elapsed(time.Since(began)))
		if len(in.Args) > 0 {
			what = strings.Join(in.Args, ", ") + " of " + what
		}
		if change.Start && len(types) == 1 && list.Processes[types[0]].Job != nil {
			o.Done("%s runs on its schedule again", what)
			return
		} else if change.Start {
			o.Done("%s started: %s  %s", what, formation(list), took)
			return
		}
		o.Done("%s stopped  %s", what, took)
		o.Next(strings.Join(slices.Concat([]string{"paas ps start"}, in.Args, []string{"-a", string(in.App)}), " "))
	})
}

// stopped lists the stopped process types, each with the number of replicas that it will have.
func stopped(list *api.ProcessList) (types []string) {
	for _, t := range slices.Sorted(maps.Keys(list.Processes)) {
		if p := list.Processes[t]; p.Stopped && p.Job != nil {
			types = append(types, string(t))
		} else if p.Stopped {
			types = append(types, fmt.Sprintf("%s=%d", t, p.Quantity))
		}
	}
	return types
}

// printStopped lists the stopped process types and the command that starts them.
func printStopped(in *command.Invocation, list *api.ProcessList) {
	if types := stopped(list); len(types) > 0 {
		in.Out.Notef("Stopped: %s\n", strings.Join(types, " "))
		in.Out.Next("paas ps start -a " + string(list.App))
	}
}
