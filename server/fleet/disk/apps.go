package disk

import (
	"cmp"
	"context"
	"slices"
	"time"

	"paas/api"
	"paas/builder"
	"paas/cluster"
)

const (
	maxReplicas = 10
	// logsTimeout limits the scan of the log store, so that a large one does not hold up the other sizes.
	logsTimeout = 10 * time.Second
)

// sizes has the bytes of a node's data by the records that own it.
type sizes struct {
	engine   builder.EngineUsage
	archives map[cluster.ArchiveID]int64
	logs     map[cluster.AppName]int64
}

// logSizes divides the size of the log store among apps by the length of their lines.
func (m *Manager) logSizes(ctx context.Context, storeBytes int64) (map[cluster.AppName]int64, error) {
	if storeBytes == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, logsTimeout)
	defer cancel()
	all, err := m.config.LogLengths(ctx)
	var total int64
	for _, length := range all {
		total += length
	}
	for app, length := range all {
		all[app] = int64(float64(storeBytes) * float64(length) / float64(max(1, total)))
	}
	return all, err
}

// byApp returns the apps that have data, the largest first. It goes by the state, because labels miss renames.
func (s sizes) byApp(st *cluster.State, node cluster.NodeID) (all []api.AppDiskUse) {
	uses := map[cluster.AppName]*api.AppDiskUse{}
	of := func(app cluster.AppName) *api.AppDiskUse {
		if uses[app] == nil {
			uses[app] = &api.AppDiskUse{App: app}
		}
		return uses[app]
	}
	for _, a := range st.AllocationsOn(node) {
		of(a.App).ContainerBytes += s.engine.Containers[a.Observed.ContainerID]
	}
	for v := range st.Volumes() {
		of(v.App).VolumeBytes += s.engine.Volumes[v.ID]
	}
	for x := range st.Archives() {
		of(x.App).BackupBytes += s.archives[x.ID]
	}
	for app, bytes := range s.logs {
		of(cmp.Or(st.CurrentName(app), app)).LogBytes += bytes
	}
	for app := range st.Apps() {
		repositories := map[string]bool{}
		for r := range st.Releases(app.Name) {
			repositories[r.Image.Repository] = true
		}
		for name := range repositories {
			of(app.Name).ImageBytes += s.engine.Repositories[name]
		}
	}
	for app, use := range uses {
		if app != "" && use.TotalBytes() > 0 {
			all = append(all, *use)
		}
	}
	sortApps(all)
	return all
}

// volumesOn returns the sizes of the cluster's volumes on a node. The engine may have those of other clusters too.
func (s sizes) volumesOn(st *cluster.State, node cluster.NodeID) map[cluster.VolumeID]int64 {
	all := map[cluster.VolumeID]int64{}
	for v := range st.Volumes() {
		if bytes, measured := s.engine.Volumes[v.ID]; measured && v.Node == node {
			all[v.ID] = bytes
		}
	}
	return all
}

func sortApps(all []api.AppDiskUse) {
	slices.SortFunc(all, func(a, b api.AppDiskUse) int {
		return cmp.Or(cmp.Compare(b.TotalBytes(), a.TotalBytes()), cmp.Compare(a.App, b.App))
	})
}

func (s sizes) largestReplicas(st *cluster.State, node cluster.NodeID) (all []api.ReplicaDiskUse) {
	for _, a := range st.AllocationsOn(node) {
		if bytes := s.engine.Containers[a.Observed.ContainerID]; bytes > 0 {
			all = append(all, api.ReplicaDiskUse{App: a.App, Instance: a.Instance(), Bytes: bytes})
		}
	}
	slices.SortStableFunc(all, func(a, b api.ReplicaDiskUse) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return all[:min(len(all), maxReplicas)]
}
