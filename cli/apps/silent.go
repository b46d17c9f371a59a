package apps

import (
	"fmt"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
	"paas/cluster/format"
)

// tellSilent names replicas that pass their check and answer no request.
func tellSilent(in *command.Invocation, list *api.ProcessList) {
	found := answerless(list, time.Now())
	if len(found) == 0 {
		return
	}
	for _, f := range found {
		in.Out.Warnf("%s", f)
	}
	in.Out.Next(fmt.Sprintf("paas logs -a %s", list.App), fmt.Sprintf("paas restart -a %s", list.App))
}

// answerless says of each replica that owes answers for how long, and what that means.
func answerless(list *api.ProcessList, now time.Time) (out []string) {
	others := map[cluster.ProcessType]bool{}
	for _, a := range list.Allocations {
		if a.SilentSince.IsZero() && a.Healthy() {
			others[a.Type] = true
		}
	}
	for _, a := range list.Allocations {
		if a.SilentSince.IsZero() {
			continue
		}
		means := "no other replica is available"
		if others[a.Type] {
			means = "requests go to the other replicas"
		}
		out = append(out, fmt.Sprintf("%s has not responded to requests for %s; %s", a.Instance,
			format.Age(now.Sub(a.SilentSince)), means))
	}
	return out
}
