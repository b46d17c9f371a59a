package servertest

import (
	"context"

	"paas/api/mesh"
	"paas/cluster"
)

// EngineUsage reports the length of the content of the volumes on the default disk.
func (a *StubAgent) EngineUsage(context.Context) (mesh.EngineUsage, error) {
	usage := mesh.EngineUsage{Volumes: map[cluster.VolumeID]int64{}}
	for _, v := range a.Disk.Heartbeat().Volumes.Held {
		if !a.isOffered(v.ID) {
			usage.Volumes[v.ID] = int64(len(a.Disk.Read(v.ID)))
			usage.VolumeBytes += usage.Volumes[v.ID]
		}
	}
	return usage, nil
}

// OfferedSizes reports the length of the content of the volumes that replicas have mounted from offers.
func (a *StubAgent) OfferedSizes(context.Context) (map[cluster.VolumeID]mesh.OfferedSize, error) {
	sizes := map[cluster.VolumeID]mesh.OfferedSize{}
	for _, v := range a.Disk.Heartbeat().Volumes.Held {
		if a.isOffered(v.ID) {
			sizes[v.ID] = mesh.OfferedSize{Bytes: int64(len(a.Disk.Read(v.ID)))}
		}
	}
	return sizes, nil
}

func (a *StubAgent) isOffered(id cluster.VolumeID) bool {
	a.Mu.Lock()
	defer a.Mu.Unlock()
	for _, started := range a.Started {
		for _, m := range started.Mounts {
			if m.Volume == id && m.Location.Path() != "" {
				return true
			}
		}
	}
	return false
}
