package pressure

import (
	"cmp"

	"paas/api/mesh"
)

// minVictimBytes is the least unreserved memory that is worth a kill.
const minVictimBytes = 32 << 20

// A Workload is a container with its role.
type Workload struct {
	Assignment mesh.Assignment
	// OneOff is set for a command without an allocation, and Starting for a replica that serves nothing yet.
	OneOff, Starting bool
}

// rank orders victims; the highest goes first. The zero rank is never killed.
type rank struct{ tier, weight int64 }

func (r rank) above(other rank) bool {
	return cmp.Or(cmp.Compare(r.tier, other.tier), cmp.Compare(r.weight, other.weight)) > 0
}

// rankOf returns the rank of a workload that uses some memory. Builds have the rank of a LowPriority workload.
func rankOf(w Workload, usedBytes int64) rank {
	a := w.Assignment
	excess := usedBytes - cmp.Or(a.Process.ReservedBytes, a.Process.MemoryBytes)
	command := w.OneOff || a.Run != nil && len(a.Run.Command) > 0
	if command || a.LowPriority { // it may run on a full node
		excess = usedBytes
	}
	switch {
	case excess < minVictimBytes:
		return rank{}
	case a.LowPriority:
		return rank{2, excess}
	case a.Database || w.OneOff && len(a.Mounts) > 0: // the latter restores one
		return rank{}
	case command || w.Starting:
		return rank{1, 2 * excess}
	case len(a.Mounts) > 0: // it may be the database of a Compose file
		return rank{1, excess / 4}
	}
	return rank{1, excess}
}
