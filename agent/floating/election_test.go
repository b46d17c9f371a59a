package floating

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
)

const tick = 50 * time.Millisecond

// router is a host in a simulation.
type router struct {
	*election // nil while paas does not run
	id        cluster.NodeID
	fitness   fitness
	// paused stops paas, and unplugged disconnects the host. filtered drops its IP packets, but not ARP.
	paused, unplugged, filtered bool
	leasedUntil                 time.Time
	nextStep                    time.Time
	steps                       int
}

// lan simulates routers on one network, and a visitor's ARP cache.
type lan struct {
	now       time.Time
	routers   []*router
	cuts      map[[2]cluster.NodeID]bool
	stranger  bool // another machine has the address
	target    *router
	takeovers int
}

func newLAN(fitnesses ...fitness) *lan {
	l := &lan{now: time.Unix(1e9, 0), cuts: map[[2]cluster.NodeID]bool{}}
	for i, f := range fitnesses {
		r := &router{id: cluster.NodeID(fmt.Sprint("h", i+1)), fitness: f, nextStep: l.now.Add(time.Duration(i) * tick)}
		r.start()
		l.routers = append(l.routers, r)
	}
	return l
}

func (r *router) start() { r.election = newElection(r.id, "10.0.0.100") }

func (r *router) powerOff() { r.election, r.unplugged, r.leasedUntil = nil, true, time.Time{} }

func (r *router) runs() bool { return r.election != nil && !r.paused }

func (l *lan) has(r *router) bool { return l.now.Before(r.leasedUntil) }

func (l *lan) cut(a, b *router) { l.cuts[[2]cluster.NodeID{min(a.id, b.id), max(a.id, b.id)}] = true }

func (l *lan) connected(a, b *router) bool {
	return !a.unplugged && !b.unplugged && !a.filtered && !b.filtered && !l.cuts[[2]cluster.NodeID{min(a.id, b.id), max(a.id, b.id)}]
}

func (l *lan) run(d time.Duration) {
	for end := l.now.Add(d); l.now.Before(end); l.now = l.now.Add(tick) {
		for _, r := range l.routers {
			if r.runs() && !l.now.Before(r.nextStep) {
				r.nextStep = l.now.Add(advertInterval)
				l.step(r)
			}
		}
	}
}

func (l *lan) step(r *router) {
	others := slices.DeleteFunc(slices.Clone(l.routers), func(o *router) bool { return o == r })
	var ids []cluster.NodeID
	for _, o := range others {
		ids = append(ids, o.id)
	}
	next, a := r.step(r.fitness, ids, l.now)
	if a.Holds {
		r.leasedUntil = l.now.Add(lease + time.Second)
	}
	r.steps++
	if a.Holds && next == stay && r.steps%int(time.Duration(refresh)*renewInterval/advertInterval) == 0 {
		next = announce
	}
	if next == release {
		r.leasedUntil = time.Time{}
	}
	if next == take {
		l.takeovers++
	}
	if (next == take || next == announce) && !r.unplugged {
		l.target = r
	}
	if next == probe && l.stranger {
		r.hearRival(l.now)
	}
	for _, o := range others {
		switch {
		case r.unplugged || o.unplugged:
		case next == probe && l.has(o):
			r.hearRival(l.now)
		case (next == take || next == announce) && o.runs():
			o.hearRival(l.now)
		}
		if o.runs() && l.connected(r, o) {
			o.hear(a, l.now)
		}
	}
}

// served reports whether the visitor's packets reach a working router.
func (l *lan) served() bool {
	r := l.target
	return r != nil && r.runs() && l.has(r) && !r.unplugged && !r.filtered
}

// holders returns the hosts on the network whose kernels have the address.
func (l *lan) holders() []*router {
	return slices.DeleteFunc(slices.Clone(l.routers), func(r *router) bool { return !l.has(r) || r.unplugged })
}

type failer interface {
	Helper()
	Fatalf(string, ...any)
}

func (l *lan) wantOneHolder(t failer) *router {
	t.Helper()
	if all := l.holders(); len(all) != 1 || !l.served() || all[0] != l.target {
		t.Fatalf("%d holders; the visitor is served: %t", len(all), l.served())
	}
	return l.target
}

func (l *lan) others(r *router) []*router {
	return slices.DeleteFunc(slices.Clone(l.routers), func(o *router) bool { return o == r })
}

func TestBackupTakesOverAndKeepsTheAddress(t *testing.T) {
	for name, c := range map[string]struct {
		routers int
		fault   func(l *lan, holder *router)
		within  time.Duration
	}{
		"unplugged":       {3, func(_ *lan, r *router) { r.unplugged = true }, 2 * time.Second},
		"firewall":        {3, func(_ *lan, r *router) { r.filtered = true }, 2 * time.Second},
		"pause":           {3, func(_ *lan, r *router) { r.paused = true }, 2 * time.Second},
		"kill":            {3, func(_ *lan, r *router) { r.election = nil }, 2 * time.Second},
		"drain":           {3, func(_ *lan, r *router) { r.fitness = reluctant }, 500 * time.Millisecond},
		"no routes":       {3, func(_ *lan, r *router) { r.fitness = unfit }, time.Second},
		"no quorum":       {3, func(l *lan, r *router) { r.powerOff(); l.others(r)[0].powerOff() }, 2500 * time.Millisecond},
		"one of two":      {2, func(_ *lan, r *router) { r.powerOff() }, 2500 * time.Millisecond},
		"kill one of two": {2, func(_ *lan, r *router) { r.election = nil }, 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLAN(slices.Repeat([]fitness{fitServer}, c.routers)...)
			l.run(time.Minute)
			first := l.wantOneHolder(t)
			c.fault(l, first)
			l.run(c.within)
			if !l.served() || l.target == first {
				t.Fatalf("not served by another router after %s", c.within)
			}
			l.run(10 * time.Second)
			second := l.wantOneHolder(t)
			for _, r := range l.routers {
				r.fitness, r.paused, r.unplugged, r.filtered = fitServer, false, false, false
				if r.election == nil {
					r.start()
				}
			}
			l.run(time.Minute)
			if l.wantOneHolder(t) != second {
				t.Error("the address has returned to the router that failed")
			}
		})
	}
}

func TestHolderStaysWhileOnlyBackupsFail(t *testing.T) {
	for name, fault := range map[string]func(l *lan, holder, backup *router){
		"cut from the holder": func(l *lan, holder, backup *router) { l.cut(holder, backup) },
		"firewall":            func(_ *lan, _, backup *router) { backup.filtered = true },
		"unplugged":           func(_ *lan, _, backup *router) { backup.unplugged = true },
		"paused":              func(_ *lan, _, backup *router) { backup.paused = true },
		"all cut":             func(l *lan, holder, backup *router) { backup.filtered = true; l.cut(holder, l.others(holder)[1]) },
		"all paused":          func(l *lan, _, _ *router) { l.now = l.now.Add(10 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLAN(fitServer, fitServer, fitServer)
			l.run(time.Minute)
			holder := l.wantOneHolder(t)
			backup := l.others(holder)[0]
			for range 5 { // it flaps
				fault(l, holder, backup)
				l.run(4 * time.Second)
				clear(l.cuts)
				backup.filtered, backup.unplugged, backup.paused = false, false, false
				l.run(2 * time.Second)
				if l.wantOneHolder(t) != holder {
					t.Fatal("the address has moved")
				}
			}
		})
	}
}

func TestServerTakesTheAddressFromAnAgentOnceItIsSteady(t *testing.T) {
	l := newLAN(fitServer, fitRouter, fitRouter)
	server := l.routers[0]
	server.election = nil
	l.run(time.Minute)
	server.start()
	l.run(steadyTime - time.Second)
	if l.wantOneHolder(t) == server {
		t.Error("it did not wait")
	}
	l.run(3 * time.Second)
	if l.wantOneHolder(t) != server {
		t.Error("it did not take over")
	}
}

func TestAddressOfAnotherMachineIsNotTaken(t *testing.T) {
	l := newLAN(fitServer, fitServer, fitServer)
	l.stranger = true
	l.run(time.Minute)
	if l.takeovers != 0 || !l.routers[0].blocked {
		t.Fatalf("%d takeovers; blocked: %t", l.takeovers, l.routers[0].blocked)
	}
	l.stranger = false
	l.run(3 * time.Second)
	l.wantOneHolder(t)
}

func TestOneRouterHoldsTheAddressAfterAnyFaults(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newLAN(rapid.SliceOfN(rapid.SampledFrom([]fitness{fitServer, fitRouter}), 1, 5).Draw(t, "routers")...)
		pick := rapid.SampledFrom(l.routers)
		for range rapid.IntRange(0, 20).Draw(t, "faults") {
			switch r := l.routers[rapid.IntRange(0, len(l.routers)-1).Draw(t, "router")]; rapid.IntRange(0, 6).Draw(t, "fault") {
			case 0:
				r.paused = !r.paused
			case 1:
				r.unplugged = !r.unplugged
			case 2:
				r.filtered = !r.filtered
			case 3:
				r.election = nil
			case 4:
				r.start()
			case 5:
				l.cut(r, pick.Draw(t, "other"))
			case 6:
				r.fitness = rapid.SampledFrom([]fitness{reluctant, fitRouter, fitServer}).Draw(t, "fitness")
			}
			l.run(time.Duration(rapid.IntRange(0, 100).Draw(t, "ticks")) * tick)
		}
		clear(l.cuts) // routers may stay down, but those that run can talk again
		for i, r := range l.routers {
			r.filtered = false
			if i == 0 || rapid.Bool().Draw(t, "returns") {
				r.paused, r.unplugged = false, false
				if r.election == nil {
					r.start()
				}
			}
		}
		l.run(10 * time.Second)
		l.wantOneHolder(t)
		l.run(steadyTime)
		holder := l.wantOneHolder(t)
		l.run(20 * time.Second)
		if l.wantOneHolder(t) != holder {
			t.Fatalf("the address does not come to rest")
		}
	})
}
