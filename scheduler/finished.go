package scheduler

// A replica that has finished (cluster.Allocation.Finished) stays in the state, and so keeps its slot from being filled.
// Only a release, a restart or a smaller scale ends that.

// retireFinished drops the finished replicas that no longer hold a slot, and stops the replicas in slots that are held.
// A rolling deployment keeps those of the current release, so that its failure does not run that release again.
func (p *pass) retireFinished(v *appView, g *group) {
	for _, r := range g.replicas {
		s := g.slot(r)
		held := s != nil && s.finished != nil
		switch {
		case !r.running() || held && s.finished == r:
		case r.a.Finished() && r.fresh && s == nil && r.a.Slot <= v.app.Scaled(g.typ): // stopped, as during a restore
		case r.a.Finished() && v.rolling != nil && r.a.Release == v.app.Current:
		case r.a.Finished(), held && s.finished.a.Completed():
			p.drain(r)
		}
	}
}

// completedSlots counts the slots whose replica has completed.
func (g *group) completedSlots() (n int) {
	for _, s := range g.slots {
		if s.finished != nil && s.finished.a.Completed() {
			n++
		}
	}
	return n
}
