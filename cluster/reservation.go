package cluster

import (
	"cmp"

	"paas/cluster/radix"
)

// Reservation is the capacity that a node sets aside for one replica. No new replica makes the sum exceed the node's
// capacity, but a node can shrink.
type Reservation struct {
	MemoryBytes int64
	CPUMilli    int64
}

// Add returns the sum of r and o.
func (r Reservation) Add(o Reservation) Reservation {
	return Reservation{MemoryBytes: r.MemoryBytes + o.MemoryBytes, CPUMilli: r.CPUMilli + o.CPUMilli}
}

// Sub returns r minus o.
func (r Reservation) Sub(o Reservation) Reservation {
	return Reservation{MemoryBytes: r.MemoryBytes - o.MemoryBytes, CPUMilli: r.CPUMilli - o.CPUMilli}
}

// Reserves returns the reservation for one replica of p.
func (s *Settings) Reserves(p Process) Reservation {
	r := Reservation{MemoryBytes: p.MemoryBytes, CPUMilli: p.CPUMilli}
	if !s.Supports(LevelReservations) {
		return r
	}
	if !p.requestsCPU() {
		r.CPUMilli = 0
	}
	if p.ReservedBytes > 0 {
		r.MemoryBytes = p.ReservedBytes
	}
	return r
}

// requestsCPU reports whether p's cpu setting was given explicitly. Releases of the first version do not record that, so
// any value but the default is taken as explicit.
func (p *Process) requestsCPU() bool { return p.CPUReserved || p.CPUMilli != DefaultCPUMilli }

// ReservedOn returns the sum of the reservations of a node's live allocations.
func (s *State) ReservedOn(node NodeID) (sum Reservation) {
	for a := range radix.Prefix(s.allocationsByNode, string(node)+"/") {
		if r, ok := radix.Get(s.releases, releaseKey(a.App, a.Release)); ok && a.Live() {
			sum = sum.Add(s.settings.Reserves(r.Processes[a.Type]))
		}
	}
	return sum
}

// Claims returns what a replica of p takes of its node if it uses an amount of memory: that, or at least its reservation.
func (s *Settings) Claims(p Process, usedBytes int64) Reservation {
	r := s.Reserves(p)
	r.MemoryBytes = max(r.MemoryBytes, min(usedBytes, p.MemoryBytes))
	return r
}

// UsedBytes returns the measured or else the expected memory use of a, or 0.
func (a *Allocation) UsedBytes() int64 { return cmp.Or(a.Observed.UsedBytes, a.ExpectedBytes) }

// ClaimOf returns what an allocation takes of its node while it is live.
func (s *State) ClaimOf(a *Allocation) Reservation {
	r, ok := radix.Get(s.releases, releaseKey(a.App, a.Release))
	if !ok {
		return Reservation{}
	}
	return s.settings.Claims(r.Processes[a.Type], a.UsedBytes())
}

// ClaimedOn returns the sum of the claims of a node's live allocations. Placement uses it.
func (s *State) ClaimedOn(node NodeID) (sum Reservation) {
	for a := range radix.Prefix(s.allocationsByNode, string(node)+"/") {
		if a.Live() {
			sum = sum.Add(s.ClaimOf(a))
		}
	}
	return sum
}

// ExpectedClaim returns the claim of a new replica of r's type t, if it uses as much as the existing ones on average.
func (s *State) ExpectedClaim(r *Release, t ProcessType) Reservation {
	var sum, count int64
	if r.Processes[t].Burstable() {
		for a := range s.ReplicasOf(r.App) {
			if a.Type == t && a.UsedBytes() > 0 && !a.Observed.Ailing {
				sum, count = sum+a.UsedBytes(), count+1
			}
		}
	}
	return s.settings.Claims(r.Processes[t], sum/max(count, 1))
}
