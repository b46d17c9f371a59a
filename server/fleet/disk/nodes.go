package disk

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/api/mesh"
	"paas/builder"
	"paas/cluster"
	"paas/server/control"
)

// Nodes reaches the mesh.DiskCalls of connected nodes.
type Nodes interface {
	EngineUsage(ctx context.Context, id cluster.NodeID) (mesh.EngineUsage, error)
	OfferedSizes(ctx context.Context, id cluster.NodeID) (map[cluster.VolumeID]mesh.OfferedSize, error)
}

// measureAgent returns the usage of a node that is no server. Such a node has neither logs nor backups.
func (m *Manager) measureAgent(ctx context.Context, n *cluster.Node) *api.DiskUsage {
	if !n.Supports(cluster.LevelOffers) {
		return &api.DiskUsage{Problem: "this agent reports only its file systems until it is upgraded; " +
			"for details, run this on the node: docker system df"}
	}
	e, err := m.config.Nodes.EngineUsage(ctx, n.ID)
	if err != nil {
		return &api.DiskUsage{Problem: control.FailureText(err)}
	}
	st, owned := m.Store.State(), sizes{engine: builder.EngineUsage(e)}
	usage := &api.DiskUsage{Apps: owned.byApp(st, n.ID), Replicas: owned.largestReplicas(st, n.ID), Uses: []api.DiskUse{
		{Kind: "Docker images", Bytes: e.ImageBytes, Cleanup: "automatic"},
		{Kind: "build cache", Bytes: e.CacheBytes, Cleanup: "automatic; for other builds: docker builder prune"},
		{Kind: "container files", Bytes: e.ContainerBytes, Cleanup: containerCleanup},
		{Kind: "volumes", Bytes: e.VolumeBytes, Cleanup: volumeCleanup}}}
	usage.Volumes = owned.volumesOn(st, n.ID)
	sortUses(usage.Uses)
	return usage
}

// addOffered adds the volumes in the offered directories of a node, whose sizes Docker does not know.
func (m *Manager) addOffered(ctx context.Context, node cluster.NodeID, usage *api.DiskUsage) {
	volumes := slices.DeleteFunc(slices.Collect(m.Store.State().Volumes()), func(v *cluster.Volume) bool {
		return v.Node != node || v.Location.Path() == ""
	})
	if len(volumes) == 0 {
		return
	}
	measured, err := m.config.Nodes.OfferedSizes(ctx, node)
	if err != nil {
		addProblem(usage, "the sizes omit the volumes in offered directories: "+control.FailureText(err))
		return
	}
	addVolumes(usage, volumes, measured)
}

func addVolumes(usage *api.DiskUsage, volumes []*cluster.Volume, measured map[cluster.VolumeID]mesh.OfferedSize) {
	byPath := map[string]int64{}
	usage.Volumes = cluster.CloneConfig(usage.Volumes)
	for _, v := range volumes {
		size := measured[v.ID] // the node lacks a volume that no replica has used
		if size.Problem != "" {
			addProblem(usage, fmt.Sprintf("volume %s of %s may be larger, because %s", v.Name, v.App, size.Problem))
		}
		if size.Bytes == 0 {
			continue
		}
		usage.Volumes[v.ID] = size.Bytes
		byPath[v.Location.Path()] += size.Bytes
		if i := slices.IndexFunc(usage.Apps, func(u api.AppDiskUse) bool { return u.App == v.App }); i >= 0 {
			usage.Apps[i].VolumeBytes += size.Bytes
		} else {
			usage.Apps = append(usage.Apps, api.AppDiskUse{App: v.App, VolumeBytes: size.Bytes})
		}
	}
	for _, path := range slices.Sorted(maps.Keys(byPath)) {
		usage.Uses = append(usage.Uses, api.DiskUse{Kind: "volumes in " + path, Bytes: byPath[path], Cleanup: volumeCleanup})
	}
	sortApps(usage.Apps)
	sortUses(usage.Uses)
}

func addProblem(usage *api.DiskUsage, text string) {
	usage.Problem = strings.TrimPrefix(usage.Problem+"; "+text, "; ")
}
