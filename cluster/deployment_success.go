package cluster

import (
	"cmp"
	"slices"

	"paas/cluster/radix"
)

// SuccessesSince returns the deployments that have succeeded after a Raft index, in that order. The results are copies,
// and each has its SucceededIndex.
func (s *State) SuccessesSince(index uint64) (all []Deployment) {
	if !s.Supports(LevelStoredFacts) {
		return s.successesFromEvents(index)
	}
	for x := range radix.Values(s.deployments) {
		if x.SucceededIndex > index {
			all = append(all, *x)
		}
	}
	slices.SortStableFunc(all, func(a, b Deployment) int { return cmp.Compare(a.SucceededIndex, b.SucceededIndex) })
	return all
}

// successesFromEvents is SuccessesSince for older versions, which recorded the index only in an event.
func (s *State) successesFromEvents(index uint64) (all []Deployment) {
	for e := range s.EventsSince(index) {
		if e.Action != "deployment.succeeded" {
			continue
		}
		for x := range s.Deployments(s.CurrentName(e.App)) {
			if x.State == DeploymentSucceeded && x.Release.String() == e.Target && x.FinishedAt.Equal(e.At) {
				found := *x
				found.SucceededIndex = e.Index
				all = append(all, found)
			}
		}
	}
	return all
}

// MigrateSuccesses sets the SucceededIndex of the deployments whose events are still kept.
func (d *Draft) MigrateSuccesses() {
	for _, x := range d.State().successesFromEvents(0) {
		d.setDeployment(x)
	}
}
