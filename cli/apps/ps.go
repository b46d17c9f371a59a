package apps

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/routing"
	"paas/cluster"
	"paas/cluster/format"
)

// PsVerb returns the command "paas ps".
func PsVerb() *command.Verb {
	return &command.Verb{Name: "ps", Group: command.GroupLook, Summary: "list, stop, start and resize replicas",
		Examples: []string{"paas ps", "paas ps -a blog --json", "paas ps stop worker"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list replicas with their node and state", Needs: command.NeedsApp,
				Examples: []string{"paas ps list -a blog"}, Run: listProcesses},
			{Name: "stop", Summary: "stop an app or process types, keeping their scale",
				Args: "[TYPE]...", Takes: command.ZeroOrMore, Needs: command.NeedsApp,
				Changes: true, Flags: command.WaitFlags(), Run: stopProcesses,
				Examples: []string{"paas ps stop", "paas ps stop worker -a blog"},
				About: "A stopped app serves a 503 page. Deployments, paas scale and paas config still update the app, but\n" +
					"do not start it. Use paas ps start for that."},
			{Name: "start", Summary: "start a stopped app or process types", Args: "[TYPE]...", Takes: command.ZeroOrMore,
				Needs:   command.NeedsApp,
				Changes: true, Flags: command.WaitFlags(), Run: startProcesses,
				Examples: []string{"paas ps start", "paas ps start worker -a blog"}},
			resizeVerb(), suggestVerb(), checkVerb(),
		}}
}

func listProcesses(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Processes(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		routing.WarnMaintenance(in, list)
		awaited := awaitedVolumes(ctx, in, list)
		if len(list.Allocations) == 0 && len(awaited) > 0 { // the advice below would disturb the operation
			o.Notef("No replicas are running.\n")
			PrintOperations(o, awaited...)
			return
		}
		if len(list.Allocations) == 0 && list.Processes[cluster.ProcessWeb].Asleep {
			o.Notef("No replicas are running: %s\n", webSleeps)
			return
		}
		if len(list.Allocations) == 0 && len(stopped(list)) > 0 {
			printStopped(in, list)
			return
		}
		if len(list.Allocations) == 0 {
			o.Notef("No replicas are running.\n")
			if len(list.Unplaced) > 0 {
				tellUnplaced(ctx, in, list)
				return
			}
			if list.Release == 0 {
				o.Next(firstDeploy(ctx, in))
			} else if list.Processes[mainType(list)].Job != nil {
				o.Next("paas jobs -a " + string(list.App))
			} else {
				o.Next("paas scale " + string(mainType(list)) + "=1 -a " + string(list.App))
			}
			return
		}
		o.Table(replicaHead, replicaRows(o, list, time.Now()))
		if o.OutTTY {
			o.Notef("%s\n", o.ErrStyle.Dim("  scale    "+formation(list)))
			for _, t := range slices.Sorted(maps.Keys(list.Processes)) {
				if t != cluster.ProcessRelease {
					o.Notef("%s\n", o.ErrStyle.Dim(fmt.Sprintf("  %-8s %s", t, format.OneLine(list.Processes[t].Summary()))))
				}
			}
		}
		if !PrintOperations(o, awaited...) {
			printStopped(in, list)
		}
		printAsleep(in, list)
		tellUnplaced(ctx, in, list)
		warnAvoided(in.Out, list)
		tellCrashing(ctx, in, list)
		tellSilent(in, list)
	})
}

// mainType returns web, or else the first process type that replicas can have, or else a job.
func mainType(list *api.ProcessList) cluster.ProcessType {
	var job cluster.ProcessType
	if _, ok := list.Processes[cluster.ProcessWeb]; !ok {
		for _, t := range slices.Sorted(maps.Keys(list.Processes)) {
			if list.Processes[t].Job != nil {
				job = t
			} else if t != cluster.ProcessRelease {
				return t
			}
		}
	}
	return cmp.Or(job, cluster.ProcessWeb)
}

const webSleeps = "web is scaled to zero until the next request."

func printAsleep(in *command.Invocation, list *api.ProcessList) {
	if list.Processes[cluster.ProcessWeb].Asleep {
		in.Out.Notef("%s\n", webSleeps)
	}
}

var replicaHead = []string{"REPLICA", "RELEASE", "NODE", "ZONE", "STATE", "UP", "RESTARTS", "REASON"}

func replicaRows(o *display.Output, list *api.ProcessList, now time.Time) [][]string {
	var rows [][]string
	for _, a := range list.Allocations {
		up := "-"
		if !a.Observed.StartedAt.IsZero() && !a.Observed.State.Terminal() && !a.NodeDown {
			up = format.Age(now.Sub(a.Observed.StartedAt))
		}
		rows = append(rows, []string{a.Instance, a.Release.String(), a.NodeName, a.Zone,
			o.State(allocationState(&a, now)), up, fmt.Sprint(a.Observed.Restarts),
			format.OneLine(cmp.Or(a.StateReason(), LastCrash(&a.Observed, now)))})
	}
	return rows
}

// crashShownFor is how long a crash is shown after the replica has recovered.
const crashShownFor = time.Hour

// LastCrash describes the last crash of a running replica, if it was recent.
func LastCrash(o *cluster.Observation, now time.Time) string {
	if o.Restarts == 0 || o.State.Terminal() || o.StartedAt.IsZero() || now.Sub(o.StartedAt) >= crashShownFor {
		return ""
	}
	how := fmt.Sprintf("exited with code %d", o.ExitCode)
	if o.OOM {
		how = "ran out of memory"
	}
	return fmt.Sprintf("%s, restarted %s ago", how, format.Age(now.Sub(o.StartedAt)))
}

// allocationState returns a replica's state, with the routers' view of it.
func allocationState(a *api.AllocationInfo, now time.Time) (display.Glyph, string) {
	g, word := display.AllocationState(a)
	if a.SilentSince.IsZero() {
		return g, word
	}
	if a.Hung() && a.Healthy() {
		word = cluster.AllocationUnhealthy.String()
	}
	return display.Bad, word + ", not answering for " + format.Age(now.Sub(a.SilentSince))
}

// formation is the quantities as "scale" takes them: "web=3 worker=1".
func formation(list *api.ProcessList) string {
	var parts []string
	for _, t := range slices.Sorted(maps.Keys(list.Formation)) {
		parts = append(parts, fmt.Sprintf("%s=%d", t, list.Formation[t]))
	}
	return strings.Join(parts, " ")
}

// firstDeploy returns the command that gives the app its first release.
func firstDeploy(ctx context.Context, in *command.Invocation) string {
	if app, err := in.Client.App(ctx, in.App); err == nil && app.Project != nil {
		return "paas apply"
	}
	return "git push paas main"
}
