package command

import "paas/cluster"

// recordHangs stores the hangs of replicas, and returns how many have changed. The restart gets its event when the agent
// reports it.
func (c ApplyPlan) recordHangs(d *cluster.Draft) (changed int) {
	for _, u := range c.Plan.Hangs {
		found, err := d.State().Allocation(u.ID)
		if err != nil || u.Hang.Container != "" && u.Hang.Container != found.Observed.ContainerID {
			continue
		}
		a := *found
		a.Hang = &u.Hang
		d.PutAllocation(a)
		changed++
	}
	return changed
}

// recordCuts notes the open requests of stopped replicas, once for each, and returns how many it has noted.
func (c ApplyPlan) recordCuts(d *cluster.Draft) (noted int) {
	for _, cut := range c.Plan.Cuts {
		found, err := d.State().Allocation(cut.ID)
		if err != nil || found.Desired != cluster.DesiredStop || found.Cut != nil {
			continue
		}
		a := *found
		a.Cut = &cut
		d.PutAllocation(a)
		c.event(d, cluster.Event{Action: "instance.cut", App: a.App, Target: a.Instance(), Text: cut.Describe(a.Instance())})
		noted++
	}
	return noted
}
