package observe

import (
	"context"
	"slices"
	"time"

	"paas/api/mesh"
	"paas/cli/command"
	"paas/cluster"
)

// liveLogs shows what the replicas of several apps printed last, by time, then, with --follow, what
// they print.
func liveLogs(ctx context.Context, in *command.Invocation, process cluster.ProcessType, instance string, show func(mesh.LogLine) error) error {
	q := cluster.OutputSearch{Apps: append([]cluster.AppName{in.App}, in.Others...), Process: process, Instance: instance}
	f := &follower{show: show, shown: map[string]bool{}, recent: -1}
	if n := in.Int("lines"); n > 0 {
		var all []mesh.LogLine
		for _, app := range q.Apps {
			err := in.Client.Logs(ctx, mesh.LogsRequest{App: app, Type: process, Instance: instance, Lines: n}, func(l mesh.LogLine) error {
				l.App = app
				all = append(all, l)
				return nil
			})
			if err != nil {
				return err
			}
		}
		slices.SortStableFunc(all, func(a, b mesh.LogLine) int { return a.At.Compare(b.At) })
		for _, l := range all {
			if err := f.line(l); err != nil {
				return err
			}
		}
		f.recent = recentLines
	}
	if !in.Bool("follow") {
		return nil
	}
	if f.newest.IsZero() {
		f.newest = time.Now()
	}
	return followReplicas(ctx, in, q, f)
}
