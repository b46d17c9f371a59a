package apps

import (
	"context"
	"fmt"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/deploy"
	"paas/cluster"
)

const (
	// crashLoop is how many ends by itself make a replica one that does not stay up:
	// one or two happen to everybody.
	crashLoop = 3
	// crashCalm is how long it has to run since the last of them to be well again:
	// twice the longest pause between two starts.
	crashCalm = 2 * time.Minute
)

// tellCrashing names what does not stay up, and the way out. A release that dies
// after its deploy has ended is noticed by nobody else.
func tellCrashing(ctx context.Context, in *command.Invocation, list *api.ProcessList) {
	found := Crashing(list, time.Now())
	if len(found) == 0 {
		return
	}
	for _, f := range found {
		in.Out.Warnf("%s", f)
	}
	way := []string{fmt.Sprintf("paas logs -a %s", list.App)}
	if _, err := deploy.RollbackTarget(ctx, in, 0); err == nil {
		way = append(way, fmt.Sprintf("paas rollback -a %s", list.App))
	}
	in.Out.Next(way...)
}

// Crashing describes how each replica in a crash loop exits.
func Crashing(list *api.ProcessList, now time.Time) (out []string) {
	for _, a := range list.Allocations {
		o := &a.Observed
		if a.Desired != cluster.DesiredRun || o.Restarts < crashLoop || !o.Bad() && now.Sub(o.StartedAt) >= crashCalm {
			continue
		}
		how := fmt.Sprintf("most recently with exit code %d", o.ExitCode)
		if o.OOM {
			how = "most recently out of memory"
		}
		out = append(out, fmt.Sprintf("%s keeps crashing: it has exited %d times, %s", a.Instance, o.Restarts, how))
	}
	return out
}
