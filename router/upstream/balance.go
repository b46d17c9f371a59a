package upstream

import (
	"math/rand/v2"
	"slices"
	"time"

	"paas/cluster"
)

// A replica farther away is considered only when the nearer one has that many
// requests in flight; it then takes over when it has less than half as many.
const (
	// spillHere: the next host of the zone is a fraction of a millisecond away, and an
	// app with one worker would make the second one wait.
	spillHere = 2
	// spillZone: another zone is some milliseconds away, and its traffic has a price.
	spillZone = 8
)

// Pool is the replicas of one app as this router sees them.
type Pool struct {
	here []*Replica // own host
	near []*Replica // own zone
	far  []*Replica
}

// All returns the replicas of p, nearest first.
func (p *Pool) All() []*Replica { return slices.Concat(p.here, p.near, p.far) }

// Empty reports whether p has no replica.
func (p *Pool) Empty() bool { return len(p.here)+len(p.near)+len(p.far) == 0 }

// Add puts a replica where it is for a router on a node of a zone.
func (p *Pool) Add(u *Replica, node cluster.NodeID, zone string) {
	to := &p.far
	switch {
	case u.Node == node:
		to = &p.here
	case u.Zone == zone:
		to = &p.near
	}
	*to = append(*to, u)
}

// Pick chooses a replica that is not in skip, or returns nil if there is none.
// Ejected ones are taken only when there is nothing else.
func (p *Pool) Pick(skip []*Replica, now time.Time) *Replica {
	if u := p.Best(func(u *Replica) bool { return !u.Unavailable(now) && !slices.Contains(skip, u) }); u != nil {
		return u
	}
	return p.Best(func(u *Replica) bool { return !slices.Contains(skip, u) })
}

// Best chooses one of the usable ones, the nearest first.
func (p *Pool) Best(usable func(*Replica) bool) *Replica {
	u := twoChoices(p.here, usable)
	u = spill(u, p.near, spillHere, usable)
	return spill(u, p.far, spillZone, usable)
}

// spill returns u, or one of others if u has from in flight and that one less than
// half as many.
func spill(u *Replica, others []*Replica, from int64, usable func(*Replica) bool) *Replica {
	if u != nil && u.InFlight() < from {
		return u
	}
	other := twoChoices(others, usable)
	if u == nil || other != nil && u.InFlight() > 2*other.InFlight() {
		return other
	}
	return u
}

// twoChoices draws two of the usable ones and returns the less loaded: close to
// the best of all of them, without every router running to the same one.
func twoChoices(ups []*Replica, usable func(*Replica) bool) *Replica {
	a := draw(ups, usable, nil)
	if a == nil || len(ups) == 1 {
		return a
	}
	if b := draw(ups, usable, a); b != nil && b.InFlight() < a.InFlight() {
		return b
	}
	return a
}

// draw returns the first usable upstream other than not from a random place on.
func draw(ups []*Replica, usable func(*Replica) bool, not *Replica) *Replica {
	if len(ups) == 0 {
		return nil
	}
	start := rand.IntN(len(ups))
	for i := range ups {
		u := ups[(start+i)%len(ups)]
		if u != not && usable(u) {
			return u
		}
	}
	return nil
}
