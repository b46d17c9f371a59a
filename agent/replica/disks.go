package replica

import (
	"cmp"
	"context"

	"paas/agent/diskcheck"
	"paas/agent/engine"
	"paas/cluster"
)

// NewDiskCheck returns the checker of the disks under this node's plain volumes.
func (m *Reconciler) NewDiskCheck() *diskcheck.Checker {
	dir := func(ctx context.Context, ref cluster.VolumeRef) (string, error) {
		if m.shared.runtime.VolumeData == nil {
			return "", engine.ErrNoApps
		}
		ref.Fresh = false // a test must not create the volume
		return m.shared.runtime.VolumeData.VolumeDir(ctx, ref.App, ref.Mount)
	}
	return diskcheck.New(diskcheck.Config{Volumes: m.plainVolumes, Dir: dir})
}

// plainVolumes returns the volumes of the replicas that should run, including those that crash. It leaves out
// databases, which the leader tests with a commit, and existing directories, which may be read-only.
func (m *Reconciler) plainVolumes() (all []cluster.VolumeRef) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.set == nil {
		return nil
	}
	for _, a := range m.set.Assignments {
		for _, mount := range a.Mounts {
			if a.Desired != cluster.DesiredStop && !mount.Database && mount.Location.Directory == "" {
				all = append(all, cluster.VolumeRef{App: cmp.Or(mount.Owner, a.App), Mount: mount})
			}
		}
	}
	return all
}
