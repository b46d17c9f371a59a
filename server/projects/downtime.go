package projects

import (
	"slices"

	"paas/cluster"
	"paas/scheduler"
	"paas/server/releaseplan"
	"paas/server/whatif"
)

// recordRestart records in a plan that the changes since an earlier state replace the service's replicas.
func (p *pass) recordRestart(s *service, before *cluster.State) {
	if p.report == nil {
		s.plan.Restart, s.plan.Downtime = true, s.plan.Downtime || releaseplan.Describe(before, p.st, s.plan.App).Downtime != ""
	}
}

// noteContestedRoom warns about the services that have room for a rolling restart alone, but not while the others start
// replicas too. They roll out concurrently, so a plan cannot know which of them has to stop first.
func (p *pass) noteContestedRoom() {
	rolling := slices.DeleteFunc(slices.Clone(p.services), func(s *service) bool { return !p.rolls(s) })
	if len(rolling) == 0 {
		return
	}
	crowded, _ := whatif.Place(p.st, p.by.At)
	lacksRoom := func(s *service) bool { return countReplicas(crowded, s) == countReplicas(p.st, s) }
	if !slices.ContainsFunc(rolling, lacksRoom) {
		return
	}
	for _, s := range rolling {
		if scheduler.Downtime(p.before, crowded, s.plan.App, s.processType()) != "" {
			p.note(s, "", "to avoid that, change one service at a time",
				"its restart may cause downtime, because other services may take the room for its second replica")
		}
	}
}

// rolls reports whether a plan starts a new replica of a service next to one that runs.
func (p *pass) rolls(s *service) bool {
	if !s.plan.Restart || s.plan.Downtime || s.Database != nil || p.app(s).Quantity(s.processType()) == 0 {
		return false
	}
	return slices.ContainsFunc(slices.Collect(p.st.ReplicasOf(s.plan.App)), (*cluster.Allocation).Live)
}

func countReplicas(st *cluster.State, s *service) int {
	return len(slices.Collect(st.ReplicasOf(s.plan.App)))
}
