package lineage

import (
	"slices"
	"time"

	"paas/cluster"
	"paas/server/data/archive"
)

// Describe returns the descriptions of the archives that a cluster writes. It must have BackupSettings.
func Describe(st *cluster.State) (all []archive.Description) {
	ended := map[volume][]*cluster.Archive{}
	for x := range st.Archives() {
		if !x.EndedAt.IsZero() {
			ended[volumeOf(x)] = append(ended[volumeOf(x)], x)
		}
	}
	for x := range st.Archives() {
		if x.Inherited == nil {
			all = append(all, archive.Description{ID: x.ID, App: x.App, Volume: x.Volume, CreatedAt: x.CreatedAt,
				Cluster: st.BackupSettings().RestoredAt, Predecessor: predecessor(x, ended[volumeOf(x)]), Origin: x.Origin,
				Source: sourceOf(st, x), Index: st.Index()})
		}
	}
	return all
}

type volume struct {
	app  cluster.AppName
	name cluster.VolumeName
}

func volumeOf(x *cluster.Archive) volume { return volume{x.App, x.Volume} }

// predecessor returns the archive that x continues, among those of its volume that have ended. A volume that was destroyed
// and created again continues none.
func predecessor(x *cluster.Archive, ended []*cluster.Archive) cluster.ArchiveID {
	var inherited *cluster.Archive
	first := true // of this cluster
	for _, other := range ended {
		switch {
		case other == x:
		case other.Successor == x.ID, other.Replaced && other.EndedAt.Equal(x.CreatedAt):
			return other.ID
		case other.Inherited == nil:
			first = first && other.CreatedAt.After(x.CreatedAt)
		case other.Inherited.Volume != "" && (inherited == nil || other.CreatedAt.After(inherited.CreatedAt)):
			inherited = other
		}
	}
	if inherited == nil || !first {
		return ""
	}
	return inherited.ID
}

// Follow returns st with the archives that its cluster began later. elsewhere describes the archives with which clusters that
// were restored later have continued a volume, under the names that st has. st must have BackupSettings.
func Follow(st *cluster.State, described []archive.Description) (_ *cluster.State, elsewhere []archive.Description) {
	own, d := st.BackupSettings().RestoredAt, st.Draft(st.Index())
	described = slices.SortedFunc(slices.Values(described), func(a, b archive.Description) int { return b.CreatedAt.Compare(a.CreatedAt) })
	open := slices.Collect(st.Archives())
	for len(open) > 0 {
		x := *open[0]
		open = open[1:]
		for _, next := range described {
			switch {
			case next.Predecessor != x.ID || d.State().Archive(next.ID) != nil:
			case next.Cluster.After(own):
				next.App, next.Volume = x.App, x.Volume
				elsewhere = append(elsewhere, next)
			case next.Cluster.Equal(own) && awaitsSuccessor(d.State(), x.ID):
				open = append(open, succeed(d, x, next))
			}
		}
	}
	return d.State(), elsewhere
}

// awaitsSuccessor reports whether an archive has the latest data of its volume that st knows.
func awaitsSuccessor(st *cluster.State, id cluster.ArchiveID) bool {
	x := st.Archive(id)
	return x.EndedAt.IsZero() || x.Inherited != nil && x.Inherited.Volume != "" && st.ArchiveOf(x.App, x.Volume) == nil
}

// succeed adds the archive that continues x.
func succeed(d *cluster.Draft, x cluster.Archive, described archive.Description) *cluster.Archive {
	next := x
	next.ID, next.Origin, next.Inherited, next.EndedAt = described.ID, described.Origin, nil, time.Time{}
	next.Rehearsal, next.VerifiedAt = nil, time.Time{}
	if next.CreatedAt = described.CreatedAt; !next.CreatedAt.After(x.CreatedAt) { // a clock was set back
		next.CreatedAt = x.CreatedAt.Add(time.Millisecond)
	}
	switch {
	case x.Inherited != nil:
		next.Scheduled = x.Inherited.Scheduled
	case next.Origin == nil: // until next has a backup, x has the best data
		x.EndedAt, x.Scheduled, x.Successor = next.CreatedAt, false, next.ID
	default:
		x.EndedAt, x.Scheduled, x.Replaced = next.CreatedAt, false, true
	}
	d.PutArchive(x)
	d.PutArchive(next)
	return &next
}
