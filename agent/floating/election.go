package floating

import (
	"cmp"
	"slices"
	"time"

	"paas/cluster"
)

const (
	// advertInterval is the longest time between two adverts of a router.
	advertInterval = 250 * time.Millisecond
	// deadAfter is the silence after which a router counts as lost. It allows for several retransmissions.
	deadAfter = 1500 * time.Millisecond
	// skew is how much longer a backup waits for each better one, which may be unable to take over.
	skew = 500 * time.Millisecond
	// probeTime is how long the network is asked for the address before it counts as free, and rivalSilence how long
	// ago the last response must be.
	probeTime    = 500 * time.Millisecond
	rivalSilence = time.Second
	// defenseDelay lets the advert of a rightful new holder arrive before the old one announces the address again.
	defenseDelay = 500 * time.Millisecond
	// A router is doubtful for doubtTime after it has lacked a majority, and steady after steadyTime.
	doubtTime  = 5 * time.Second
	steadyTime = 30 * time.Second
)

// fitness ranks the routers that can hold the address. A backup preempts a holder with a lower fitness.
type fitness uint8

const (
	unfit     fitness = iota // it never holds the address
	reluctant                // it is draining or stopping, or its hook has failed
	fitRouter
	fitServer // it also serves the API and git on their own ports
)

// claim describes a holder.
type claim struct {
	Node    cluster.NodeID `cbor:"1,keyasint"`
	Fitness fitness        `cbor:"2,keyasint,omitempty"`
	// Doubtful is set if it was cut off or paused a moment ago. Visitors are then probably with the other holder.
	Doubtful bool `cbor:"3,keyasint,omitempty"`
	// Epoch is higher than that of all takeovers which the node knew of.
	Epoch uint64 `cbor:"4,keyasint,omitempty"`
}

// beats reports whether c keeps the address if both hold it.
func (c claim) beats(other claim) bool {
	return cmp.Or(cmp.Compare(c.Fitness, other.Fitness), compareBools(other.Doubtful, c.Doubtful),
		cmp.Compare(c.Epoch, other.Epoch), cmp.Compare(other.Node, c.Node)) > 0
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// advert is what a router tells the others.
type advert struct {
	// Addresses is the setting as the router knows it.
	Addresses string `cbor:"1,keyasint,omitempty"`
	// Claim has the epoch of its latest takeover, also if it no longer holds the address.
	Claim  claim `cbor:"2,keyasint"`
	Holds  bool  `cbor:"3,keyasint,omitempty"`
	Steady bool  `cbor:"4,keyasint,omitempty"`
	// Heard is the best other holder that it hears itself. It connects two routers that cannot reach each other.
	Heard *claim `cbor:"5,keyasint,omitempty"`
	// Routed is set once a holder has announced the address with success.
	Routed bool `cbor:"6,keyasint,omitempty"`
}

// precedes reports whether a is the better backup.
func (a advert) precedes(b advert) bool {
	return cmp.Or(cmp.Compare(a.Claim.Fitness, b.Claim.Fitness), compareBools(a.Steady, b.Steady),
		cmp.Compare(b.Claim.Node, a.Claim.Node)) > 0
}

// action is what a router has to do on its network.
type action uint8

const (
	stay     action = iota
	probe           // ask whether a host has the address
	take            // assign the address, and announce it
	announce        // announce it again
	release         // remove it, also if it is left from an earlier process
)

// election is one router's view of who should hold the address. It is not safe for concurrent use.
type election struct {
	self      cluster.NodeID
	addresses string
	heard     map[cluster.NodeID]heardAdvert

	holds bool
	epoch uint64
	// proven is set once a router of the cluster has held the address. A response from another host is then ignored.
	proven bool
	// blocked is set while only the responses of another host keep this router from taking the address.
	blocked bool

	steppedAt  time.Time
	resumedAt  time.Time // the first step, or the first after a pause
	doubtedAt  time.Time // the last step without a majority, or resumedAt
	vacantAt   time.Time // since when this router could take over; zero if it cannot
	probedAt   time.Time // since when it has asked the network; zero if it does not
	rivalAt    time.Time
	announceAt time.Time // zero if no announcement is due
}

type heardAdvert struct {
	advert
	at time.Time
}

func newElection(self cluster.NodeID, addresses string) *election {
	return &election{self: self, addresses: addresses, heard: map[cluster.NodeID]heardAdvert{}}
}

// hear records the advert of another router.
func (e *election) hear(a advert, now time.Time) {
	if a.Addresses != e.addresses { // one of the two has missed a change of the setting
		a = advert{Claim: claim{Node: a.Claim.Node}}
	}
	before := e.heard[a.Claim.Node]
	e.heard[a.Claim.Node] = heardAdvert{a, now}
	if e.holds && !a.Holds && (before.Holds || before.Claim.Epoch != a.Claim.Epoch) { // its announcement may be the latest
		e.announceAt = now
	}
}

// hearRival records that another host on the network has the address.
func (e *election) hearRival(now time.Time) { e.rivalAt = now }

// view is what a step knows of the other routers.
type view struct {
	live     []advert
	majority bool
	// holder is the best other holder, and direct the best one that this router hears itself. Either may be nil.
	holder, direct *claim
	// informed is set if a silent router has had the time to be heard.
	informed bool
}

func (e *election) view(others []cluster.NodeID, now time.Time) (v view) {
	better := func(best, c *claim) *claim {
		if c == nil || c.Node == e.self || best != nil && best.beats(*c) {
			return best
		}
		return c
	}
	fresh := 0
	for _, id := range others {
		h, known := e.heard[id]
		if !known || now.Sub(h.at) >= deadAfter {
			continue
		}
		v.live = append(v.live, h.advert)
		if h.Holds {
			v.direct = better(v.direct, &h.Claim)
		}
		v.holder = better(v.holder, h.Heard)
		if !h.at.Before(e.resumedAt) {
			fresh++
		}
	}
	v.holder = better(v.holder, v.direct)
	v.majority = len(v.live)+1 >= cluster.Majority(len(others)+1)
	v.informed = fresh == len(others) || now.Sub(e.resumedAt) >= deadAfter
	return v
}

// step returns the router's next action and advert. Call it at least once per advertInterval. others are the other
// routers that take part.
func (e *election) step(own fitness, others []cluster.NodeID, now time.Time) (action, advert) {
	previous := e.steppedAt
	e.steppedAt = now
	if now.Sub(previous) >= deadAfter-advertInterval {
		e.resumedAt, e.doubtedAt, e.vacantAt, e.probedAt = now, now, time.Time{}, time.Time{}
	}
	v := e.view(others, now)
	if !v.majority {
		e.doubtedAt = now
	} else if e.holds && e.doubtedAt.Equal(previous) { // another holder may have come and gone unheard
		e.announceAt = now
	}
	var next action
	e.blocked = false
	switch {
	case v.holder != nil && !e.proven: // a holder is always proven
		e.proven, next = true, release
	case e.holds:
		next = e.keep(e.advert(own, v, now).Claim, v, !e.rivalAt.Before(previous), now)
	default:
		next = e.await(e.advert(own, v, now), v, now)
	}
	return next, e.advert(own, v, now)
}

func (e *election) advert(own fitness, v view, now time.Time) advert {
	calm := now.Sub(e.doubtedAt)
	return advert{Addresses: e.addresses, Holds: e.holds, Steady: calm >= steadyTime, Heard: v.direct,
		Claim: claim{Node: e.self, Fitness: own, Doubtful: calm < doubtTime, Epoch: e.epoch}}
}

// keep is the step of a holder. rival is set if another host has had the address since the last step.
func (e *election) keep(own claim, v view, rival bool, now time.Time) action {
	if own.Fitness == unfit || v.holder != nil && v.holder.beats(own) || rival && !v.majority {
		e.holds, e.announceAt = false, time.Time{}
		return release
	}
	if rival && e.announceAt.IsZero() {
		e.announceAt = now.Add(defenseDelay)
	}
	if e.announceAt.IsZero() || now.Before(e.announceAt) {
		return stay
	}
	e.announceAt = time.Time{}
	return announce
}

// await is the step of a backup.
func (e *election) await(own advert, v view, now time.Time) action {
	if own.Claim.Fitness == unfit || !v.informed || v.holder != nil && !displaces(own, v) {
		e.vacantAt, e.probedAt = time.Time{}, time.Time{}
		return stay
	}
	if e.vacantAt.IsZero() {
		e.vacantAt = now
	}
	delay := time.Duration(0)
	for _, other := range v.live {
		if !other.Holds && other.precedes(own) {
			delay += skew
		}
	}
	if v.majority && e.proven {
		e.probedAt = (time.Time{})
		if now.Sub(e.vacantAt) < delay {
			return stay
		}
		return e.takeOver()
	}
	if e.probedAt.IsZero() {
		e.probedAt = now
	}
	e.blocked = now.Sub(e.rivalAt) < rivalSilence
	if now.Sub(e.probedAt) < probeTime+delay || now.Sub(e.rivalAt) < rivalSilence+delay {
		return probe
	}
	return e.takeOver()
}

// displaces reports whether a backup should take the address from its holder. A router that returns never displaces an
// equal one, and displaces a working one only when it is steady.
func displaces(own advert, v view) bool {
	return own.Claim.Fitness > v.holder.Fitness && v.majority && (own.Steady || v.holder.Fitness == reluctant)
}

func (e *election) takeOver() action {
	for _, h := range e.heard {
		e.epoch = max(e.epoch, h.Claim.Epoch)
		if h.Heard != nil {
			e.epoch = max(e.epoch, h.Heard.Epoch)
		}
	}
	e.epoch++
	e.holds, e.proven, e.vacantAt, e.probedAt = true, true, time.Time{}, time.Time{}
	return take
}

// hasSuccessor reports whether a backup would take the address from a reluctant holder.
func (e *election) hasSuccessor(others []cluster.NodeID, now time.Time) bool {
	return slices.ContainsFunc(e.view(others, now).live, func(a advert) bool { return a.Claim.Fitness > reluctant })
}

// routedElsewhere reports whether another router holds the address and gets its traffic.
func (e *election) routedElsewhere(others []cluster.NodeID, now time.Time) bool {
	return slices.ContainsFunc(e.view(others, now).live, func(a advert) bool { return a.Holds && a.Routed })
}
