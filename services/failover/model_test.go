package failover

import (
	"slices"
	"time"

	"paas/cluster"
)

// This file models one host with its database: supervise.sh, obey.sh and the scripts of the Postgres recipe.

// wal is a database's log. Every record has a unique number, which also identifies the records before it.
type wal []int

// mark is a position in a log.
type mark struct{ length, record int }

func (l wal) end() mark {
	if len(l) == 0 {
		return mark{}
	}
	return mark{len(l), l[len(l)-1]}
}

func (l wal) has(m mark) bool {
	return m.length == 0 || len(l) >= m.length && l[m.length-1] == m.record
}

// volume is the state that survives a power loss.
type volume struct {
	log      wal
	system   string // "" without data
	timeline int
	standby  bool // it recovers instead of taking writes
	sync     bool // commits wait for a standby
	order    Order
	paired   bool
	copied   int64
	behind   bool // the primary no longer has the log that it needs
	kept     []wal
}

// container is the state that a power loss resets.
type container struct {
	booted                  time.Time
	terms                   *Order
	applied                 int64
	leaderLease, ownLease   time.Time // when each began
	running, writes         bool
	startedRole             Role
	startedCopy             int64
	readyAt, stopsAt        time.Time
	rejoins, stoppedCleanly bool
	suspendedAt, waitsSince time.Time
	held                    bool
	waiting                 []mark
	follows, yields         bool
	connected               bool
	lastReceived            time.Time
}

type host struct {
	volume
	container
	placedAsStandby bool

	off, frozen bool
	agentDown   bool // paas is stopped; the database and open connections continue
	refused     bool // the agent does not start the container, because the volume is empty
	cut         bool // from the leader
	disk        Disk
	delay       time.Duration // of each message
}

func (h *host) reachable() bool { return !h.off && !h.frozen && !h.agentDown && !h.cut && !h.refused }
func (h *host) suspended() bool { return !h.suspendedAt.IsZero() }

// serves reports whether the database process takes queries.
func (h *host) serves(now time.Time) bool {
	return !h.off && !h.frozen && h.running && !h.rejoins && !h.suspended() && h.stopsAt.IsZero() && !now.Before(h.readyAt)
}

func (h *host) role() Role {
	switch {
	case h.order.Role != "":
		return h.order.Role
	case h.placedAsStandby:
		return Stop
	}
	return Free
}

func (h *host) lease() time.Duration {
	if h.terms == nil {
		return cluster.PairLease
	}
	return h.terms.Lease
}

func (h *host) leased(at time.Time) bool {
	return at.Before(h.leaderLease.Add(h.lease())) || at.Before(h.ownLease.Add(h.lease()))
}

func (h *host) stop(cleanly bool) {
	h.container = container{booted: h.booted, terms: h.terms, leaderLease: h.leaderLease, ownLease: h.ownLease, stoppedCleanly: cleanly}
}

// supervise is one round of supervise.sh.
func (w *world) supervise(h *host) {
	role := h.role()
	if !h.running {
		w.start(h, role)
	}
	if !h.running {
		return
	}
	if role == Free || role == Leased {
		h.writes = true
	}
	if h.writes && role != Free && !h.suspended() && !h.leased(w.now) {
		h.suspendedAt = w.now
		if w.reverted == noSuspend {
			h.stop(false)
			return
		}
	}
	h.held = h.held || h.suspended() && len(h.waiting) > 0 && w.reverted != noHold
	outdated := role == Stop || role == Follow && (h.writes || h.order.Copy != h.startedCopy) || role != Follow && h.rejoins
	switch {
	case h.suspended() && (role == Free || h.leased(w.now)):
		h.suspendedAt = time.Time{}
	case h.suspended() && (role != Leased || w.now.Sub(h.suspendedAt) > time.Minute+h.lease()):
		h.stop(false)
	case h.suspended():
	case h.stopsAt.IsZero() && outdated && (w.reverted != noRevival || role != Detach):
		h.stopsAt, h.waiting, h.held = w.now.Add(w.between(tick, 3*time.Second)), nil, false
	case !h.stopsAt.IsZero():
		if w.now.After(h.stopsAt) && h.disk != DiskHung {
			h.stop(h.disk != DiskFull)
		}
	case h.rejoins:
		w.rejoin(h)
	default:
		h.held = role == Leased && len(h.waiting) > 0 && w.now.Sub(h.waitsSince) >= 2*tick && w.reverted != noHold
		w.confirm(h, role)
	}
}

func (w *world) start(h *host, role Role) {
	if role == Stop || role == Leased && !h.leased(w.now) || h.disk == DiskHung || role == Detach && h.system == "" {
		return
	}
	if role == Free && h.paired && h.terms == nil {
		if w.now.Sub(h.booted) < 20*time.Second {
			return
		}
		w.unfenced = w.unfenced || h != w.primary()
	}
	if h.system == "" && role != Follow { // initdb
		h.system, h.log = w.newSystem(), wal{w.newRecord()}
	}
	h.running, h.stoppedCleanly, h.startedRole, h.startedCopy = true, false, role, h.order.Copy
	h.readyAt = w.now.Add(w.between(tick, 2*time.Second))
	h.rejoins = role == Follow && (!h.standby || h.order.Copy > h.copied)
	h.standby = h.standby || role == Detach
	h.sync = h.sync && role == Leased
	h.follows = role == Follow
}

// rejoin rewinds or copies, once the primary is in reach.
func (w *world) rejoin(h *host) {
	p := w.other(h)
	if !w.connects(h, p) || h.disk != DiskOK {
		h.readyAt = w.now.Add(w.between(time.Second, 5*time.Second))
	}
	if w.now.Before(h.readyAt) {
		return
	}
	h.rejoins = false
	careless := w.reverted == noDataGuards
	if h.standby && h.system != p.system && !careless {
		return
	}
	if !h.standby || !careless && !h.behind {
		h.kept = append(h.kept, h.log)
	}
	h.log, h.system, h.timeline = slices.Clone(p.log), p.system, p.timeline
	h.standby, h.behind, h.copied = true, false, h.order.Copy
}

// connects reports whether a standby can open a connection to the primary.
func (w *world) connects(s, p *host) bool {
	return p == w.primary() && p.serves(w.now) && !p.standby && !p.held && !w.parted && !p.agentDown && !s.agentDown
}

// replicate streams the log from the other host to s.
func (w *world) replicate(s *host) {
	p := w.other(s)
	if !s.serves(w.now) || !s.standby || !s.follows || w.parted || p.off || !p.running || p.standby {
		s.connected = s.connected && s.frozen
		return
	}
	if !s.connected && w.connects(s, p) && s.system == p.system && p.log.has(s.log.end()) {
		away := !s.lastReceived.IsZero() && w.now.Sub(s.lastReceived) > 45*time.Second
		s.behind = s.behind || away && len(p.log)-len(s.log) > 150
		s.connected = !s.behind
	}
	if s.connected && !p.frozen && s.disk == DiskOK {
		s.log, s.lastReceived = append(s.log, p.log[len(s.log):]...), w.now
	}
}

// streams reports whether the standby has just received p's log.
func (w *world) streams(p *host) bool {
	s := w.other(p)
	return s.connected && !s.off && w.now.Sub(s.lastReceived) <= tick
}

// confirm lets the standby renew a lease that is running out.
func (w *world) confirm(h *host, role Role) {
	s := w.other(h)
	if role != Leased || h.leased(w.now.Add(h.lease()*5/8)) || !h.serves(w.now) || h.standby || h.held || h.disk == DiskHung ||
		s.yields && s.connected && w.reverted != noYield || w.rand.Int64N(int64(h.delay/tick)+1) > 0 {
		return
	}
	h.log = append(h.log, w.newRecord())
	w.replicate(s)
	if s.connected && s.log.has(h.log.end()) {
		h.ownLease = w.now
	}
}

// obey is the function order of obey.sh. It reports false if the shell hangs.
func (w *world) obey(h *host, o Order) (Status, bool) {
	switch {
	case o.Role == Recall:
		return Status{State: Recalled, Order: h.order.Version, Role: h.role()}, true
	case o.Version < h.order.Version:
		return Status{State: Down}, true
	case h.disk == DiskHung && o.Version != h.order.Version:
		return Status{}, false
	case o.Seeded && h.order.Version == 0:
		h.order.Role = Stop
		if h.running {
			return Status{State: Down}, true
		}
		return Status{State: Empty, Position: -1}, true
	}
	if o.Role != Free && o.Role != Leased && w.reverted != noLeaseGuard {
		o.Lease = h.lease()
	}
	h.order, h.terms, h.paired = o, &o, o.Mode != None
	switch {
	case o.Role == Stop && !h.running && h.stoppedCleanly:
		return Status{State: Stopped, Position: int64(len(h.log))}, true
	case o.Role == Stop && !h.running:
		return Status{State: Stopped, Position: -1}, true
	case o.Role == Leased && h.held:
		return Status{State: Stalled}, true
	case h.suspended(), h.held:
		return Status{State: Busy}, true
	case o.Role == Stop, !h.serves(w.now), o.Role == Follow && h.writes:
		return Status{State: Down}, true
	}
	if h.applied != o.Version {
		w.apply(h, o)
	}
	if h.standby {
		return Status{State: Standby, Position: int64(len(h.log)), System: h.system}, true
	}
	return Status{State: Primary, Position: int64(len(h.log)), System: h.system, Followed: w.listsStandby(h)}, true
}

// listsStandby reports whether pg_stat_replication shows a streaming standby. A partition goes unnoticed until
// wal_sender_timeout.
func (w *world) listsStandby(p *host) bool {
	const walSenderTimeout = 5 * time.Second
	return w.streams(p) || w.parted && w.now.Sub(w.other(p).lastReceived) < walSenderTimeout
}

func (w *world) apply(h *host, o Order) {
	h.applied, h.follows, h.yields = o.Version, o.Role == Follow, o.Mode == Yield
	h.connected = h.connected && h.follows
	if o.Role != Free && o.Role != Leased {
		return
	}
	h.sync = o.Mode == Sync
	if h.standby {
		h.standby, h.behind = false, false
	}
}

// commit lets a client write to h. An impatient one cancels a commit that has waited for a second.
func (w *world) commit(h *host) {
	if !h.serves(w.now) || h.standby {
		return
	}
	for len(h.waiting) > 0 {
		replicated := w.streams(h) && w.other(h).log.has(h.waiting[0])
		if h.sync && !replicated && (h.held || w.now.Sub(h.waitsSince) < time.Second) {
			return
		}
		w.acknowledge(h, h.waiting[0])
		h.waiting = h.waiting[1:]
	}
	if h.disk != DiskOK {
		return
	}
	h.log = append(h.log, w.newRecord())
	if h.sync {
		h.waiting, h.waitsSince = append(h.waiting, h.log.end()), w.now
	} else {
		w.acknowledge(h, h.log.end())
	}
}
