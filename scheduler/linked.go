package scheduler

import (
	"slices"
	"time"

	"paas/cluster"
)

// linkedMargin limits the time after the first start of a linked app in which crashes still do not count. A database can
// pass its check during its initialization, and then restart.
const linkedMargin = time.Minute

// waitsForLinked reports whether the first start of a linked app may explain r's crashes. Agents report only their total,
// so r is excused until a container crashes that has started later. The deadline of the rollout limits the wait.
func (p *pass) waitsForLinked(v *appView, r *replica) bool {
	var end time.Time
	for _, l := range v.app.Links {
		if to := p.state.LookupApp(l.To); to != nil {
			end = cluster.Later(end, p.startingUntil(to, r.a.Type))
		}
	}
	if !end.After(r.a.CreatedAt) {
		return false
	}
	o := &r.a.Observed
	return o.State != cluster.AllocationBackoff || o.StartedAt.Before(end.Add(min(end.Sub(r.a.CreatedAt), linkedMargin)))
}

// startingUntil returns the last time at which app was on its way to its first release, or the zero time. It omits an
// app that may be waiting for its client: one that crashes too, or a website, unless the client is a website itself.
func (p *pass) startingUntil(app *cluster.App, client cluster.ProcessType) (last time.Time) {
	for x := range p.state.Deployments(app.Name) {
		if x.From == 0 && x.State == cluster.DeploymentSucceeded {
			return x.FinishedAt
		}
	}
	if app.Current != 0 || slices.ContainsFunc(slices.Collect(p.state.ReplicasOf(app.Name)), func(a *cluster.Allocation) bool {
		return a.Observed.Restarts > 0 || a.Type == cluster.ProcessWeb && client != cluster.ProcessWeb
	}) {
		return last
	}
	if p.state.ActiveDeployment(app.Name) != nil {
		return p.now
	}
	for b := range p.state.Builds(app.Name) { // a pull is a build too
		last = b.FinishedAt
		if !b.State.Ended() {
			return p.now
		}
	}
	return last
}
