package failover

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"paas/cluster"
)

// This file models the leader, the network and the clock, and checks the invariants.

const tick = 250 * time.Millisecond

// record is the replicated state.
type record struct {
	pair    *cluster.Pair
	swapped bool
}

// leader is the state that package server/data/pairs keeps in memory.
type leader struct {
	members          [2]Member
	began            time.Time
	version          int64
	skew             time.Duration // of its wall clock
	orderAt, renewAt [2]time.Time
	confirmed        [2]int64
}

// message is in flight between the leader and a host. It arrives when the host can be reached, however late.
type message struct {
	at      time.Time
	host    *host
	deliver func()
}

type world struct {
	rand     *rand.Rand
	now      time.Time
	reverted fix
	record
	backups  []record
	hosts    [2]*host
	parted   bool    // the hosts cannot reach each other
	leader   *leader // nil without a quorum
	messages []message
	numbers  int

	lastAck   mark
	lastAckAt time.Time
	acker     *host
	protected []mark // acknowledged commits of which a copy has to stay
	mayLose   bool   // a loss has been reported, or accepted by a user
	lossless  bool   // the scenario has no fault that excuses a loss
	unfenced  bool   // a former or empty primary started without having heard the leader
	failovers int
	violation string
	trace     []string
}

func newWorld(seed uint64, reverted fix) *world {
	w := &world{rand: rand.New(rand.NewPCG(seed, 0)), now: time.Unix(1e9, 0), reverted: reverted}
	w.pair = (&cluster.Pair{Sync: seed%2 == 0}).Moved(cluster.PairAlone, w.now, 0)
	w.hosts = [2]*host{{disk: DiskOK}, {disk: DiskOK, placedAsStandby: true}}
	w.elect()
	return w
}

func (w *world) primary() *host { return w.hosts[w.primaryIndex()] }
func (w *world) standby() *host { return w.other(w.primary()) }
func (w *world) newRecord() int { w.numbers++; return w.numbers }

func (w *world) newSystem() string { return fmt.Sprint(w.newRecord()) }

func (w *world) primaryIndex() int {
	if w.swapped {
		return 1
	}
	return 0
}

func (w *world) other(h *host) *host { return w.hosts[1-slices.Index(w.hosts[:], h)] }

func (w *world) between(least, most time.Duration) time.Duration {
	return least + time.Duration(w.rand.Int64N(int64(most-least)+1))
}

func (w *world) logf(format string, args ...any) {
	w.trace = append(w.trace, w.now.UTC().Format("04:05.00 ")+fmt.Sprintf(format, args...))
}

func (w *world) violate(what string) {
	if w.violation == "" {
		w.violation = what
		w.logf("VIOLATION: %s", what)
	}
}

func (w *world) elect() {
	m := NewMember(w.now)
	w.leader = &leader{members: [2]Member{m, m}, skew: w.between(-time.Hour, time.Hour)}
}

// run advances the time by d, until done reports true or an invariant is violated. It reports whether done did.
func (w *world) run(d time.Duration, done func() bool) bool {
	for end := w.now.Add(d); w.now.Before(end) && w.violation == ""; {
		if done != nil && done() {
			return true
		}
		w.step()
	}
	return false
}

func (w *world) step() {
	w.now = w.now.Add(tick)
	for _, h := range w.hosts {
		if !h.off && !h.frozen && !h.refused {
			w.supervise(h)
			w.replicate(h)
		}
	}
	for _, h := range w.hosts {
		w.commit(h)
	}
	if w.leader != nil {
		for i := range w.hosts {
			w.sendOrder(w.leader, i)
			w.sendRenewal(w.leader, i)
		}
	}
	w.deliver()
	if w.leader != nil {
		w.decide(w.leader)
	}
	for _, m := range w.protected {
		if !w.stored(m) {
			w.violate(lastCopyDeleted)
		}
	}
}

// stored reports whether any volume has a commit.
func (w *world) stored(m mark) bool {
	return slices.ContainsFunc(w.hosts[:], func(h *host) bool {
		return h.log.has(m) || slices.ContainsFunc(h.kept, func(l wal) bool { return l.has(m) })
	})
}

// The invariants.
const (
	twoPrimaries    = "a former primary acknowledged a commit"
	commitLost      = "an acknowledged commit was lost"
	lastCopyDeleted = "the last copy of a commit was deleted"
	noRecovery      = "the pair did not recover"
	unavailable     = "the database was unavailable"
)

func (w *world) acknowledge(h *host, m mark) {
	if h != w.primary() && w.acker == w.primary() && w.pair.Phase != cluster.PairUnconfirmed {
		if !w.unfenced {
			w.violate(twoPrimaries)
		}
		return
	}
	if h.log.has(w.lastAck) && len(w.protected) > 0 && h.log.has(w.protected[len(w.protected)-1]) {
		w.protected = w.protected[:len(w.protected)-1]
	}
	if !h.log.has(w.lastAck) && !w.mayLose && !w.unfenced {
		w.violate(commitLost)
	}
	if h != w.acker && h == w.primary() {
		w.mayLose = false
	}
	w.lastAck, w.lastAckAt, w.acker, w.protected = m, w.now, h, append(w.protected, m)
}

func (w *world) send(h *host, deliver func()) {
	w.messages = append(w.messages, message{w.now.Add(w.between(h.delay/2, h.delay)), h, deliver})
}

func (w *world) deliver() {
	for i := 0; i < len(w.messages); {
		m := w.messages[i]
		switch {
		case m.host.off || m.host.refused || m.host.agentDown || w.now.Sub(m.at) > time.Minute:
			w.messages = slices.Delete(w.messages, i, i+1)
		case !m.at.After(w.now) && m.host.reachable():
			w.messages = slices.Delete(w.messages, i, i+1)
			m.deliver()
		default:
			i++
		}
	}
}

// grant follows Watcher.grant, and calls then if the lease was sent.
func (w *world) grant(l *leader, i int, then func()) {
	h, version := w.hosts[i], w.pair.Version
	w.send(h, func() {
		clock := w.now
		w.send(h, func() {
			l.members[i] = l.members[i].Granting(w.now)
			if l != w.leader || w.pair.Version != version {
				l.orderAt[i], l.renewAt[i] = w.now, w.now
				return
			}
			w.send(h, func() {
				h.leaderLease = clock
				w.send(h, then)
			})
		})
	})
}

// waitsFor reports whether a loop is waiting for its turn or for a response. A new connection needs a reachable host.
func (w *world) waitsFor(next *time.Time, h *host) bool {
	if w.now.Before(*next) || !h.reachable() {
		return true
	}
	*next = w.now.Add(Scale(w.pair, 10*time.Second) + 3*h.delay)
	return false
}

func (w *world) sendOrder(l *leader, i int) {
	h, o := w.hosts[i], StandbyOrder(w.pair)
	if w.waitsFor(&l.orderAt[i], h) {
		return
	}
	if h == w.primary() {
		o = PrimaryOrder(w.pair)
	}
	o.Seeded = o.Seeded && w.reverted != noDataGuards
	ask := func() {
		w.send(h, func() {
			if status, ok := w.obey(h, o); ok {
				w.send(h, func() { w.hear(l, i, o, status) })
			}
		})
	}
	if o.Role == Leased && l.confirmed[i] != o.Version {
		w.grant(l, i, ask)
	} else {
		ask()
	}
}

func (w *world) hear(l *leader, i int, o Order, status Status) {
	if w.reverted == noDataGuards {
		status.System = ""
	}
	l.members[i], l.confirmed[i], l.orderAt[i] = l.members[i].Observe(status, o.Version, w.now), o.Version, w.now
	if !w.pair.Phase.ChangesPrimary() && o.Version == w.pair.Version {
		l.orderAt[i] = w.now.Add(time.Second)
	}
}

func (w *world) sendRenewal(l *leader, i int) {
	h, began := w.hosts[i], w.now
	if h != w.primary() || w.waitsFor(&l.renewAt[i], h) {
		return
	}
	renewed := func() {
		l.members[i], l.renewAt[i] = l.members[i].Renewed(w.now.Sub(began), w.now), w.now.Add(time.Second)
	}
	if Grants(w.pair.Phase) {
		w.grant(l, i, renewed)
	} else {
		w.send(h, func() { w.send(h, renewed) })
	}
}

func (w *world) view(l *leader) View {
	if l.version != w.pair.Version {
		l.version, l.began = w.pair.Version, w.now
	}
	for i, h := range w.hosts {
		disk := h.disk
		if !h.reachable() || w.reverted == noWriteCheck {
			disk = DiskUnknown
		}
		l.members[i] = l.members[i].Probed(disk, w.now)
	}
	p := w.primaryIndex()
	return View{Pair: w.pair, Primary: l.members[p], Standby: l.members[1-p], Began: l.began, Now: w.now, RaftFactor: 1,
		Yields: w.reverted != noYield, Cache: w.reverted == noYield}
}

func (w *world) decide(l *leader) {
	v := w.view(l)
	if step := v.Next(); step.Phase != "" {
		w.move(step)
	} else if lease, fence, changed := v.NextLease(); changed && w.reverted != noAdaptation {
		if w.pair = new(*w.pair); lease != w.pair.LeaseTime() {
			w.pair = w.pair.Renewed(w.now.Add(l.skew))
		}
		w.pair.Lease, w.pair.Fence = lease, fence
		w.logf("lease %s, fence %s", lease, fence)
	}
}

// move follows store.MovePair.
func (w *world) move(step Step) {
	w.logf("%s: %s", step.Phase, step.Why)
	if !w.pair.Phase.CanTransitionTo(step.Phase) {
		w.violate(fmt.Sprintf("%s cannot follow %s", step.Phase, w.pair.Phase))
	}
	if f := step.Failover; f != nil && !f.Lossless && !w.lossless && (!w.pair.Sync || w.pair.Forced) {
		w.mayLose = true
	}
	w.pair = w.pair.Recorded(*w.pair.Moved(step.Phase, w.now.Add(w.leader.skew), step.After))
	if step.Phase == cluster.PairPromoting {
		w.swapped = !w.swapped
		w.failovers++
	}
	for i := range w.hosts { // the loops wake up when the record changes
		if w.leader.orderAt[i].Sub(w.now) <= time.Second {
			w.leader.orderAt[i] = w.now
		}
	}
}
