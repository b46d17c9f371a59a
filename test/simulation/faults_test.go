package simulation

import (
	"maps"
	"slices"
	"time"

	"paas/cluster"
)

// fault starts on a host, and returns the function that ends it, or nil if it does not apply now.
type fault struct {
	name   string
	inject func(*host) (end func())
}

var faults = []fault{
	{"kill", killProcess},
	{"power loss", losePower},
	{"partition", (*host).isolate},
	{"zone partition", isolateZone},
	{"one-way partition", cutOneLink},
	{"delay", delayLinks},
	{"full disk", fillDisk},
	{"clock step", stepClock},
	{"container crash", crashContainer},
}

// injectFaults starts overlapping faults until a time, and returns when all have ended.
func (s *simulation) injectFaults(until time.Duration) {
	active := 0
	for s.elapsed() < until {
		s.sleep(s.between(0, 6*time.Second))
		f, h := pick(s, faults), pick(s, s.hosts)
		if leaders := s.leaders(); len(leaders) > 0 && s.random.IntN(3) == 0 {
			h = leaders[0].process.host
		}
		// Raft reacts within 1 s and a node's lease lasts 4 s, so faults are shorter and longer than both.
		length := s.between(0, pick(s, []time.Duration{time.Second, 5 * time.Second, 20 * time.Second}))
		active++
		go func() {
			defer func() { active-- }()
			s.tracef("fault: %s of %s for %s", f.name, h.node.Name, length)
			if end := f.inject(h); end != nil {
				s.count["faults"]++
				s.sleep(length)
				s.tracef("fault ends: %s of %s", f.name, h.node.Name)
				end()
			}
		}()
	}
	s.await("the faults end", time.Minute, func() bool { return active == 0 })
}

// killProcess leaves the containers running.
func killProcess(h *host) func() {
	if h.stopped {
		return nil
	}
	h.kill()
	return h.start
}

// losePower also ends the containers. Peers learn nothing until the host is back.
func losePower(h *host) func() {
	if h.stopped {
		return nil
	}
	heal := h.isolate()
	for _, c := range h.containers {
		if c.running {
			c.running, c.observed.State, c.observed.HealthySince = false, cluster.AllocationStarting, time.Time{}
		}
	}
	h.kill()
	return func() {
		heal()
		h.start()
	}
}

func isolateZone(h *host) func() {
	return h.sim.partition(slices.DeleteFunc(slices.Clone(h.sim.hosts), func(o *host) bool {
		return o.node.Zone != h.node.Zone
	}))
}

func cutOneLink(h *host) func() {
	other := pick(h.sim, h.sim.hosts[:servers])
	if other == h {
		return nil
	}
	return pick(h.sim, []*link{&h.links[other.number], &other.links[h.number]}).cut()
}

func delayLinks(h *host) func() {
	d := h.sim.between(20*time.Millisecond, 600*time.Millisecond)
	add := func(d time.Duration) {
		for _, other := range h.sim.hosts {
			if other != h {
				h.links[other.number].delay += d
				other.links[h.number].delay += d
			}
		}
	}
	add(d)
	return func() { add(-d) }
}

// fillDisk fails the writes to the Raft log, and the pulls of images.
func fillDisk(h *host) func() {
	h.fullDisks++
	return func() { h.fullDisks-- }
}

// stepClock steps the wall clock forward or back, and corrects it with a second step.
func stepClock(h *host) func() {
	step := pick(h.sim, []time.Duration{2 * time.Second, time.Minute, time.Hour}) * pick(h.sim, []time.Duration{-1, 1})
	h.sim.tracef("%s: the clock steps by %s", h.node.Name, step)
	h.clockOffset += step
	return func() { h.clockOffset -= step }
}

func crashContainer(h *host) func() {
	for _, id := range slices.Sorted(maps.Keys(h.containers)) {
		if c := h.containers[id]; !h.stopped && c.observed.State == cluster.AllocationHealthy && h.sim.random.IntN(2) == 0 {
			c.crash()
			h.dirty.notify()
			return func() {}
		}
	}
	return nil
}
