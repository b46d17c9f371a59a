//go:build linux

package host

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/agent"
	"paas/agent/engine"
	"paas/cli/command"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server"
)

// checkNoLostCluster refuses to create a cluster in dir while Docker has traces of one that no process runs. Its disk
// may only be unmounted. "paas up" does not ask, because stopped clusters are normal on a laptop.
func checkNoLostCluster(ctx context.Context, in *command.Invocation, dir string) error {
	ignored := slices.Clone(in.StringSlice("ignore-cluster"))
	if in.String("join") != "" || in.String("restore") != "" || slices.Contains(ignored, "all") || !server.IsNew(dir) {
		return nil
	}
	traces, err := engine.FindTraces(ctx)
	if err != nil {
		return err
	}
	for _, running := range agent.Claims() {
		ignored = append(ignored, string(running.Cluster))
	}
	var found, flags []string
	for _, id := range slices.Sorted(maps.Keys(traces)) {
		if t := traces[id]; !slices.Contains(ignored, string(id)) {
			found = append(found, fmt.Sprintf("cluster %s (%s, %s, %s)", id, format.Count(t.Volumes, "volume"),
				format.Count(t.Containers, "container"), format.Count(t.Networks, "network")))
			flags = append(flags, "--ignore-cluster "+string(id))
		}
	}
	if found == nil {
		return nil
	}
	return cluster.Conflict("state_missing", "no new cluster was created in %s", dir).
		Because("the directory has no state, but Docker has traces of %s", strings.Join(found, " and ")).
		WithHint("if the state is on a disk that is not mounted, mount it\n" +
			"or restore a backup: paas server --restore URL\n" +
			"or, if other servers are up, join again: paas join create --role server\n" +
			"or create a new cluster, which can adopt the volumes: paas server " + strings.Join(flags, " "))
}

// checkIgnored validates --ignore-cluster.
func checkIgnored(ids ...string) error {
	for _, id := range ids {
		if id != "all" && cluster.ClusterID(id).Validate() != nil {
			return cluster.Invalid("flag", "--ignore-cluster %s is not a cluster ID", cluster.Quote(id)).
				WithHint("start the server without the flag, and use the ID in its error")
		}
	}
	return nil
}
