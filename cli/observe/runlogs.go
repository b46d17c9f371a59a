package observe

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cli/command"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/internal/wait"
)

const runLogsPoll = 500 * time.Millisecond

// awaitRunLogs repeats a search without results, while the output of a job may still be on its way to the log store.
func awaitRunLogs(ctx context.Context, in *command.Invocation, q logline.Search, show func(mesh.LogLine) error) error {
	if isSearch(in) || in.Bool("follow") {
		return nil
	}
	jobs, _ := in.Client.Jobs(ctx, in.App) // without them there is nothing to wait for
	if !ranRecently(jobs, q, time.Now()) {
		return nil
	}
	found := false
	for end := time.Now().Add(searchDelay); !found && time.Now().Before(end); {
		if err := wait.Sleep(ctx, runLogsPoll); err != nil {
			return err
		}
		if err := in.Client.SearchOutput(ctx, q, func(l mesh.LogLine) error {
			found = true
			return show(l)
		}); err != nil {
			return err
		}
	}
	return nil
}

// ranRecently reports whether a job that q selects is running or has just ended.
func ranRecently(jobs []api.JobInfo, q logline.Search, now time.Time) bool {
	name, _, _ := strings.Cut(q.Instance, ".")
	return slices.ContainsFunc(jobs, func(j api.JobInfo) bool {
		ended := j.Last != nil && now.Sub(j.Last.RecordedAt) < 3*searchDelay // the clocks may differ
		return cmp.Or(q.Process, cluster.ProcessType(name), j.Name) == j.Name && (ended || len(j.Active) > 0)
	})
}
