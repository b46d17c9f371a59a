package projects

import (
	"slices"

	"paas/cluster"
	"paas/scheduler"
	"paas/server/deploy/releaseplan"
	"paas/server/readiness/whatif"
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
	st := p.withoutOldReplicas(p.st, slices.DeleteFunc(slices.Clone(p.services), func(s *service) bool { return !s.plan.Downtime }))
	crowded, _ := whatif.Place(st, p.by.At)
	if !slices.ContainsFunc(rolling, func(s *service) bool { return countReplicas(crowded, s) == countReplicas(st, s) }) {
		return // all fit together, so the passes for each service are not needed
	}
	for _, s := range rolling {
		last := p.placeExcept(p.afterDependencies(st, s, rolling), p.withDependents(s))
		if scheduler.Downtime(p.before, last, s.plan.App, s.processType()) != "" {
			p.note(s, "", "to avoid that, order the services with depends_on, or apply them one at a time with --skip",
				"its restart may cause downtime, because there is no room to start the new replicas of all services at once")
		}
	}
}

// afterDependencies returns st after the restarts that s waits for. The scheduler also waits for their old replicas,
// unless those may take too long to stop.
func (p *pass) afterDependencies(st *cluster.State, s *service, rolling []*service) *cluster.State {
	earlier := slices.DeleteFunc(slices.Clone(rolling), func(other *service) bool {
		return other == s || !slices.Contains(p.withDependents(other), s)
	})
	if len(earlier) == 0 {
		return st
	}
	st = p.placeExcept(st, slices.DeleteFunc(slices.Clone(p.services), func(other *service) bool { return slices.Contains(earlier, other) }))
	return p.withoutOldReplicas(st, slices.DeleteFunc(earlier, func(other *service) bool {
		app := p.before.LookupApp(other.plan.App)
		return releaseplan.ProcessesOf(p.before, app.Name, app.Current)[other.processType()].StopGrace >= scheduler.VacancyPatience
	}))
}

// withoutOldReplicas returns st without the replicas that some services have before the apply.
func (p *pass) withoutOldReplicas(st *cluster.State, services []*service) *cluster.State {
	d := st.Draft(st.Index() + 1)
	for _, s := range services {
		for a := range p.st.ReplicasOf(s.plan.App) {
			d.RemoveAllocation(a)
		}
	}
	return d.State()
}

// withDependents returns s, and the services that an apply releases only after it.
func (p *pass) withDependents(s *service) []*service {
	all := []*service{s}
	for i := 0; i < len(all); i++ {
		for _, other := range p.services {
			if slices.Contains(other.DependsOn, all[i].Name) && !slices.Contains(all, other) {
				all = append(all, other)
			}
		}
	}
	return all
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
