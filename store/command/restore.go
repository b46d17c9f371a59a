package command

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"paas/cluster"
)

// Restore turns s, the state in a backup, into the state with which node starts as the only server.
func Restore(s *cluster.State, node cluster.NodeID) *cluster.State {
	s = withoutRunningTasks(withoutDataRollbacks(s))
	return withNewSequence(withoutUpgrade(withoutCopies(withUnconfirmedPairs(withoutServers(withoutRuns(s), node)))), node)
}

// ReplaceVolume replaces the record old with next in a restored state. What nodes still have of old becomes an orphan, so
// that no replica starts on outdated data.
func ReplaceVolume(d *cluster.Draft, old *cluster.Volume, next cluster.Volume) {
	if known := d.State().VolumeByID(next.App, next.ID); known != nil { // the backup was made during the copy, or before an undo
		dropHolders(d, known)
		d.RemoveVolume(known)
		resumeVolume(By{Actor: "paas", At: known.CreatedAt}, d, known)
	}
	dropHolders(d, old)
	d.RemoveVolume(old)
	d.PutVolume(next)
	succeedVolume(d, old, next.ID)
}

// UnusedVolumeID returns an ID that no node has. It skips those that the original cluster, or another restore of its backup,
// may have issued.
func UnusedVolumeID(d *cluster.Draft, now time.Time) cluster.VolumeID {
	const unused = 1_000_000_000
	d.SkipSequence(d.State().Sequence() + unused + uint64(now.UnixMilli())%unused)
	return nextVolumeID(d)
}

// withoutRuns stops all runs, and makes jobs continue with their next due time. Anything earlier may have run since the
// backup.
func withoutRuns(s *cluster.State) *cluster.State {
	d := s.Draft(s.Index())
	for found := range s.Allocations() {
		if a := *found; a.Run != nil {
			a.Desired = cluster.DesiredStop
			d.PutAllocation(a)
		}
	}
	for app := range s.Apps() {
		for t, job := range app.Jobs { // each job once: order does not matter
			job.LastDue, job.SkippedSince = time.Time{}, time.Time{}
			putJob(d, app.Name, t, job)
		}
	}
	return d.State()
}

// withoutUpgrade keeps the restored cluster from continuing an upgrade, which may be the reason for the restore.
func withoutUpgrade(s *cluster.State) *cluster.State {
	d := s.Draft(s.Index())
	d.PutRollingUpgrade(nil)
	return d.State()
}

// withNewSequence skips the IDs that the cluster may have issued since the backup, because hosts may still have volumes
// and containers with them. The distance is derived from node, which is random, so two restores of one backup continue
// at different numbers regardless of the clocks.
func withNewSequence(s *cluster.State, node cluster.NodeID) *cluster.State {
	const least, spread = 1_000_000_000, 1_000_000_000_000
	sum := sha256.Sum256([]byte(node))
	d := s.Draft(s.Index())
	d.SkipSequence(s.Sequence() + least + binary.BigEndian.Uint64(sum[:])%spread)
	return d.State()
}

// withoutCopies removes the records of incomplete volumes. The leader would destroy them, but a copy may have been
// finished and used since the backup. Without a record the volume is an orphan.
func withoutCopies(s *cluster.State) *cluster.State {
	d := s.Draft(s.Index())
	for v := range s.Volumes() {
		if v.Incomplete && !v.Destroyed {
			d.RemoveVolume(v)
			resumeVolume(By{Actor: "paas", At: v.CreatedAt}, d, v)
		} else if v.Copy != nil { // a rollback would remove a service that may have run since
			changeVolume(d, v.App, v.Name, func(v *cluster.Volume) { v.Copy = nil })
		}
	}
	return d.State()
}

// withoutServers removes the servers of the backed-up cluster and fails their running builds. A restore assumes that
// they are lost, so none of them except node may rejoin with its old identity. Their replicas are replaced. Agent-only
// hosts stay. Volumes keep the ID of their node until a host reports them.
func withoutServers(s *cluster.State, node cluster.NodeID) *cluster.State {
	d := s.Draft(s.Index())
	for n := range s.Nodes() {
		if n.Server {
			d.RemoveNode(n.ID)
			if n.ID != node {
				d.PutRemoved(cluster.Removed{Node: n.ID, Name: n.Name}) // its certificate is still valid
			}
		}
	}
	for app := range s.Apps() {
		for b := range s.Builds(app.Name) {
			if !b.Settled() {
				lost := *b
				lost.Resumable, lost.Request = false, nil
				lost.State, lost.FinishedAt, lost.Failure = cluster.BuildFailed, b.CreatedAt, "the server that ran the build was lost"
				d.PutBuild(lost)
			}
		}
	}
	return d.State()
}

// withUnconfirmedPairs marks each database with a standby as unconfirmed, because a failover may have swapped primary and
// standby since the backup.
func withUnconfirmedPairs(s *cluster.State) *cluster.State {
	d := s.Draft(s.Index())
	for found := range s.Apps() {
		if found.Pair != nil {
			app, pair := *found, *found.Pair
			app.Pair, pair.Phase = &pair, cluster.PairUnconfirmed
			d.PutApp(app)
		}
	}
	return d.State()
}
