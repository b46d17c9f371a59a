package scheduler

import "paas/cluster"

// Lack names the resources that keep a replica off the nodes that could otherwise run it. The zero value means that the
// cause is another one, such as a constraint or a node that is down.
type Lack struct {
	Memory, CPU bool
	// Oversized is set if the replica would not fit on any of those nodes even if it were empty.
	Oversized bool
}

// LackOf returns what further replicas of a release's process type lack. If there is room for some, it returns what runs
// out first.
func LackOf(s *cluster.State, app cluster.AppName, version cluster.ReleaseVersion, t cluster.ProcessType) Lack {
	r, err := s.Release(app, version)
	if err != nil {
		return Lack{}
	}
	w := newWorld(s)
	d := w.demandOf(r, t)
	for _, v := range s.AttachedTo(app, t) {
		if d.pin == "" {
			d.pin = v.Node
		}
	}
	if lack := w.lack(d); lack != (Lack{}) {
		return lack
	}
	for i := range w.hosts {
		n := int64(w.hosts[i].roomFor(d))
		w.reserve(i, demand{Reservation: cluster.Reservation{MemoryBytes: n * d.MemoryBytes, CPUMilli: n * d.CPUMilli}})
	}
	return w.lack(d)
}

// LackOfNew returns what a process that has no release yet lacks on a node, or with "" on all of them.
func LackOfNew(s *cluster.State, p cluster.Process, node cluster.NodeID) Lack {
	w := newWorld(s)
	d := w.demandOfProcess(p, "")
	d.pin = node
	return w.lack(d)
}

// lack returns what d lacks on the hosts that only their capacity excludes. A host that is too small for d counts only if
// all are.
func (w *world) lack(d demand) Lack {
	var full, small Lack
	sizeless := d
	sizeless.Reservation = cluster.Reservation{}
	for i := range w.hosts {
		h, empty, lack := &w.hosts[i], host{node: w.hosts[i].node}, &full
		if refused(&empty, sizeless) != nil || refused(h, d) == nil {
			continue
		}
		needs := d
		if refused(&empty, d.stated()) != nil {
			h, needs, lack, small.Oversized = &empty, d.stated(), &small, true
		}
		lack.Memory = lack.Memory || !admitsMemory(h, needs)
		lack.CPU = lack.CPU || !admitsCPU(h, needs)
	}
	if full != (Lack{}) {
		return full
	}
	if !w.neverFits(d.stated()) {
		return Lack{}
	}
	return small
}
