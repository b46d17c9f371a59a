package failover

import (
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

var (
	seeds     = flag.Uint64("seeds", 3000, "number of seeds that TestSimulation runs")
	firstSeed = flag.Uint64("first-seed", 0, "first of them")
)

// fix names a protection that a simulation can run without.
type fix string

const (
	noDataGuards   fix = "an empty primary is accepted, and the standby copies it"
	noEmptyGuard   fix = "the agent starts a database on an empty volume"
	noHold         fix = "cancel requests reach commits that wait"
	noYield        fix = "the standby detaches from a primary that still commits"
	noSuspend      fix = "a primary without a lease is killed with log unsent"
	noAdaptation   fix = "the lease is a constant"
	noWriteCheck   fix = "disks are not tested"
	noRevival      fix = "a former primary waits for its successor for ever"
	noLeaseGuard   fix = "an order to follow lengthens a former primary's lease"
	noConfirmation fix = "a restored state is believed"
)

// TestSimulation runs the real decisions against a model of two databases. Even seeds have a synchronous standby.
func TestSimulation(t *testing.T) {
	failovers, failures := 0, 0
	for seed := *firstSeed; seed < *firstSeed+*seeds && failures < 3; seed++ {
		w := simulate(seed, "")
		failovers += w.failovers
		if w.violation != "" {
			failures++
			t.Errorf("seed %d: %s\n%s", seed, w.violation, strings.Join(w.trace[max(0, len(w.trace)-30):], "\n"))
		}
	}
	t.Logf("%d seeds, %d failovers", *seeds, failovers)
}

func TestSimulationFindsRevertedFixes(t *testing.T) {
	for reverted, want := range map[fix]string{
		noDataGuards:   lastCopyDeleted,
		noEmptyGuard:   commitLost,
		noHold:         commitLost,
		noYield:        commitLost,
		noSuspend:      commitLost,
		noAdaptation:   unavailable,
		noWriteCheck:   noRecovery,
		noRevival:      noRecovery,
		noConfirmation: twoPrimaries,
	} {
		seed := uint64(0)
		for seed < 3000 && simulate(seed, reverted).violation != want {
			seed++
		}
		if seed == 3000 {
			t.Errorf("%s: no seed shows that %s", reverted, want)
			continue
		}
		t.Logf("%s: seed %d shows that %s", reverted, seed, want)
	}
}

// This order of events is too rare for the seeds of CI.
func TestALongerLeaseDoesNotReviveAFormerPrimary(t *testing.T) {
	for reverted, want := range map[fix]string{"": "", noLeaseGuard: twoPrimaries} {
		w := newWorld(1, reverted)
		w.recovers()
		heal := w.toggle("cut off", w.primary(), &w.primary().cut)
		w.parted = true
		w.run(time.Minute, func() bool { return w.swapped && w.acker == w.primary() })
		w.pair = w.pair.Renewed(w.now)
		w.pair.Lease, w.messages, w.leader.orderAt = leases[2], nil, [2]time.Time{}
		heal()
		w.run(10*time.Second, nil)
		if w.violation != want {
			t.Errorf("without %q: got %q, want %q", reverted, w.violation, want)
		}
	}
}

func TestPartitionedStandbyStallsCommitsOnce(t *testing.T) {
	for offset := time.Duration(0); offset < 2*time.Second; offset += tick {
		w := newWorld(0, "")
		w.recovers()
		w.run(offset, nil)
		w.parted = true
		if !w.run(5*time.Second, func() bool { return w.pair.Phase == cluster.PairAlone && w.lastAckAt.Equal(w.now) }) {
			t.Fatalf("offset %s: commits did not resume", offset)
		}
		if w.run(30*time.Second, func() bool { return w.now.Sub(w.lastAckAt) > time.Second }) {
			t.Errorf("offset %s: commits stalled again\n%s", offset, strings.Join(w.trace, "\n"))
		}
		w.parted = false
		w.recovers()
		if w.violation != "" {
			t.Errorf("offset %s: %s", offset, w.violation)
		}
	}
}

func simulate(seed uint64, reverted fix) *world {
	w := newWorld(seed, reverted)
	w.recovers()
	switch seed / 2 % 10 {
	case 0:
		w.slowHosts()
	case 1:
		w.lossless = true
		w.faults((*world).stopAgent, (*world).changeLeader, (*world).switchOver)
	default:
		w.faults((*world).stopAgent, (*world).changeLeader, (*world).switchOver, (*world).powerOff, (*world).powerOff,
			(*world).partition, (*world).partition, (*world).freeze, (*world).breakDisk, (*world).emptyDisk,
			(*world).restoreState, (*world).slowDown)
		w.lastingFault()
	}
	w.recovers()
	return w
}

// A fault starts on a host, and returns the function that ends it, or nil.
type fault func(*world, *host) (end func())

// faults runs overlapping faults, and ends them all.
func (w *world) faults(kinds ...fault) {
	type active struct {
		until time.Time
		end   func()
	}
	var all []active
	endDue := func() bool {
		all = slices.DeleteFunc(all, func(a active) bool {
			if w.now.After(a.until) {
				a.end()
			}
			return w.now.After(a.until)
		})
		return false
	}
	for left := 2 + w.rand.IntN(8); left > 0 && w.violation == ""; left-- {
		w.backups = append(w.backups, w.record)
		if end := kinds[w.rand.IntN(len(kinds))](w, w.hosts[w.rand.IntN(2)]); end != nil {
			all = append(all, active{w.now.Add(w.duration()), end})
		}
		w.run(w.duration()/2, endDue)
	}
	w.run(3*time.Minute, func() bool { return endDue() || len(all) == 0 })
}

// duration is as often near the protocol's short timeouts as near its long ones.
func (w *world) duration() time.Duration {
	return w.between(tick, []time.Duration{6 * time.Second, 20 * time.Second, 90 * time.Second}[w.rand.IntN(3)])
}

func (w *world) toggle(name string, h *host, flag *bool) func() {
	if *flag {
		return nil
	}
	i := slices.Index(w.hosts[:], h)
	*flag = true
	w.logf("host %d (primary: %t): %s", i, h == w.primary(), name)
	return func() { *flag = false; w.logf("host %d: end of %s", i, name) }
}

func (w *world) stopAgent(h *host) func() { return w.toggle("paas stopped", h, &h.agentDown) }

func (w *world) powerOff(h *host) func() {
	end := w.toggle("power off", h, &h.off)
	if end == nil {
		return nil
	}
	h.container, w.other(h).connected = container{}, false
	return func() { end(); h.booted = w.now }
}

func (w *world) partition(h *host) func() {
	var ends []func()
	which := w.rand.IntN(4)
	if which != 0 {
		ends = append(ends, w.toggle("cut from the leader", h, &h.cut))
	}
	if which != 1 {
		ends = append(ends, w.toggle("cut from the other host", h, &w.parted))
	}
	return func() {
		for _, end := range ends {
			if end != nil {
				end()
			}
		}
	}
}

// freeze pauses a host. A synchronous primary resumes before its supervisor; its client's timer starts over.
func (w *world) freeze(h *host) func() {
	end := w.toggle("frozen", h, &h.frozen)
	if end == nil {
		return nil
	}
	return func() {
		end()
		if h.sync {
			h.waitsSince = w.now
			w.commit(h)
		}
	}
}

func (w *world) breakDisk(h *host) func() {
	if h.disk != DiskOK {
		return nil
	}
	h.disk = []Disk{DiskHung, DiskFull}[w.rand.IntN(2)]
	w.logf("host %d (primary: %t): disk %d", slices.Index(w.hosts[:], h), h == w.primary(), h.disk)
	return func() { h.disk = DiskOK; w.logf("host %d: disk works", slices.Index(w.hosts[:], h)) }
}

// emptyDisk boots a host without its data. The disk is either not mounted, or gone. An agent of an earlier release
// starts the database anyway; the pair then still has to keep the other copy.
func (w *world) emptyDisk(h *host) func() {
	if o := w.other(h); h.off || h.refused || o.system != h.system || o.order.Version == 0 {
		return nil
	}
	on, had, kind := w.powerOff(h), h.volume, w.rand.IntN(3)
	w.logf("its disk is empty (kind %d)", kind)
	h.volume, h.refused = volume{}, kind != 0 && w.reverted != noEmptyGuard
	w.unfenced = w.unfenced || kind == 0
	if kind == 1 && h.refused {
		h.kept = append(had.kept, had.log)
		return func() { on(); h.volume, h.refused = had, false }
	}
	if w.protected = slices.DeleteFunc(w.protected, func(m mark) bool { return !w.stored(m) }); len(w.protected) == 0 {
		w.protected = []mark{w.other(h).log.end()}
	}
	return on
}

func (w *world) slowDown(h *host) func() {
	h.delay = w.between(tick, 3*time.Second)
	w.logf("host %d: delay %s", slices.Index(w.hosts[:], h), h.delay)
	return func() { h.delay = 0 }
}

func (w *world) changeLeader(*host) func() {
	if w.leader == nil {
		return nil
	}
	w.logf("no leader")
	w.leader = nil
	if w.rand.IntN(2) == 0 {
		w.elect()
		return nil
	}
	return func() { w.logf("new leader"); w.elect() }
}

func (w *world) restoreState(h *host) func() {
	if w.leader == nil {
		return nil
	}
	w.record = w.backups[w.rand.IntN(len(w.backups))]
	w.pair = new(*w.pair)
	if w.reverted != noConfirmation {
		w.pair.Phase = cluster.PairUnconfirmed
	} else {
		w.pair = w.pair.Renewed(w.now.Add(2 * time.Hour))
	}
	w.logf("state restored; swapped: %t", w.swapped)
	w.messages = nil
	return w.changeLeader(h)
}

func (w *world) switchOver(*host) func() {
	if phase, err := TakeOver("db", w.pair, false); err == nil && w.leader != nil {
		w.move(Step{Phase: phase, Why: "a user asks"})
	}
	return nil
}

// acceptLoss follows the manual: it switches the primary's host off, and forces a failover.
func (w *world) acceptLoss() {
	old := w.primary()
	on := w.powerOff(old)
	if phase, err := TakeOver("db", w.pair, true); err == nil && phase != w.pair.Phase || phase == cluster.PairPromoting {
		w.move(Step{Phase: phase, Why: "a user accepts the loss", After: w.view(w.leader).NewestOrder()})
		w.mayLose = true
	}
	w.run(2*time.Minute, func() bool { return w.pair.Phase == cluster.PairAlone })
	if on != nil {
		on()
	}
}

// lastingFault breaks the primary's host at some point of the recovery, and requires writes to resume without it. They
// resume automatically if the standby is in sync.
func (w *world) lastingFault() {
	w.run(w.duration(), nil)
	if w.violation != "" {
		return
	}
	old, s := w.primary(), w.standby()
	if w.pair.Phase == cluster.PairUnconfirmed || s.system == "" || s.order.Version == 0 || old.system != s.system {
		return
	}
	automatic := w.pair.Phase == cluster.PairInSync && w.streams(old) && w.view(w.leader).replicating()
	end := []fault{(*world).powerOff, (*world).breakDisk, (*world).stopAgent}[w.rand.IntN(3)](w, old)
	resumed := func() bool { return w.acker == s && w.lastAckAt.Equal(w.now) }
	began := w.now
	w.run(time.Hour, func() bool { return resumed() || w.now.Sub(began) > Scale(w.pair, 2*time.Minute) })
	if !resumed() && !automatic && w.violation == "" {
		w.acceptLoss()
	}
	if !w.run(time.Minute, resumed) {
		w.violate(noRecovery)
	}
	end()
}

// recovers requires the pair to be in sync and to commit. A user intervenes only if a volume has lost its data.
func (w *world) recovers() {
	healthy := func() bool {
		return w.pair.Phase == cluster.PairInSync && w.lastAckAt.Equal(w.now) && w.streams(w.primary())
	}
	stranded := func() bool {
		v := w.view(w.leader)
		lost := w.hosts[0].refused || w.hosts[1].refused || v.Is(v.Primary, Empty) || v.Mismatched() ||
			w.pair.Phase == cluster.PairUnconfirmed && w.standby().order.Version == 0
		return lost && w.now.Sub(v.Began) > Scale(w.pair, time.Minute)
	}
	for try := 0; try < 4 && w.violation == ""; try++ {
		w.run(20*time.Minute, func() bool { return healthy() || stranded() })
		if healthy() {
			return
		}
		unconfirmed := w.pair.Phase == cluster.PairUnconfirmed
		switch {
		case w.violation != "" || !stranded():
		case w.standby().refused:
			w.logf("a user lets the standby start empty")
			w.standby().refused, w.mayLose = false, w.mayLose || unconfirmed
			w.run(time.Minute, healthy)
		case unconfirmed && w.standby().order.Version == 0:
			w.mayLose = true // standby off --accept-loss, then on
			w.move(Step{Phase: cluster.PairAlone, Why: "a user accepts the loss", After: w.view(w.leader).NewestOrder()})
		default:
			w.acceptLoss()
		}
	}
	w.violate(noRecovery)
}

// slowHosts starves both hosts without any fault. Once the lease has adapted, the standby must cost nothing.
func (w *world) slowHosts() {
	delay := w.between(500*time.Millisecond, 4*time.Second)
	w.hosts[0].delay, w.hosts[1].delay = delay, delay
	w.logf("delay %s", delay)
	w.run(2*time.Minute, nil)
	before := w.failovers
	w.run(4*time.Minute, func() bool {
		if w.now.Sub(w.lastAckAt) > time.Second || w.failovers > before {
			w.violate(unavailable)
		}
		return false
	})
	w.hosts[0].delay, w.hosts[1].delay = 0, 0
	if !w.run(15*time.Minute, func() bool { return w.pair.FenceTime() == cluster.PairLease }) {
		w.violate("the lease did not return to normal")
	}
}
