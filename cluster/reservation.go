package cluster

import (
	"paas/cluster/radix"
)

// Reservation is the capacity that a node sets aside for one replica. The sum of a node's reservations never exceeds
// its capacity.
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
	if s.FeatureLevel < LevelReservations {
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
