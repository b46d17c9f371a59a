package scheduler

import (
	"slices"
	"time"

	"paas/cluster"
)

// A canary runs alongside the full formation of the current release, which remains the app's target until the canary
// ends. Its replicas occupy the slots that they will keep, so those slots are already up to date when the rollout
// continues with the others.

// canaryInterval is the interval at which the routers' statistics are checked.
const canaryInterval = time.Second

// isCanary reports whether a replica belongs to app's canary.
func isCanary(app *cluster.App, a *cluster.Allocation) bool {
	return app.Canary != nil && a.Release == app.Canary.Release
}

// canaryView returns a view of the app that contains only its canary, or nil if it has none.
func (p *pass) canaryView(app *cluster.App) *appView {
	d := p.state.ActiveDeployment(app.Name)
	if app.Canary == nil || d == nil || d.State != cluster.DeploymentRolling || d.Release != app.Canary.Release {
		return nil
	}
	rel, err := p.state.Release(app.Name, d.Release)
	if err != nil {
		return nil
	}
	part := *app
	part.Formation = map[cluster.ProcessType]int{}
	for t := range rel.Processes { // each type once: order does not matter
		part.Formation[t] = 0
	}
	if len(p.state.AttachedTo(app.Name, cluster.ProcessWeb)) == 0 { // a volume that was attached meanwhile allows only one replica
		part.Formation[cluster.ProcessWeb] = app.Canary.Replicas(app.Quantity(cluster.ProcessWeb))
	}
	v := &appView{app: &part, rolling: d, canaryOnly: true}
	if !p.populate(v, d.Release) {
		return nil
	}
	return v
}

// planCanary plans an app's canary. It reports whether the canary ended, in which case the next pass has another target
// release.
func (p *pass) planCanary(app *cluster.App) (ended bool) {
	v := p.canaryView(app)
	if v == nil {
		return false
	}
	p.sweep(v)
	if p.convict(v) || p.evaluateCanary(v) {
		return true
	}
	for _, g := range v.groups {
		p.retire(v, g)
		p.want(v, g)
	}
	return false
}

// evaluateCanary starts a canary that is ready, and ends a canary that failed or has run long enough.
func (p *pass) evaluateCanary(v *appView) (ended bool) {
	c := v.app.Canary
	if v.app.Quantity(cluster.ProcessWeb) == 0 {
		p.stepCanary(v, cluster.CanaryEnds, "web is scaled to 0, so there is nothing to compare it with")
		return true
	}
	if c.Since.IsZero() {
		if v.complete() {
			p.stepCanary(v, cluster.CanaryServes, "")
		} else {
			p.await(v)
		}
		return false
	}
	seen := p.comparisons[v.app.Name]
	if seen.Release != c.Release {
		seen = cluster.Comparison{}
	}
	if code, why := regression(&seen.New, &seen.Old, v.app.Current); code != "" {
		f := &cluster.Failure{Code: code, Message: why}
		for i := range v.replicas { // name a replica whose logs may explain the failure
			if r := &v.replicas[i]; r.running() {
				f.Allocation, f.Instance, f.Node = r.a.ID, r.a.Instance(), r.a.Node
				break
			}
		}
		p.fail(v, f)
		return true
	}
	end := c.Ends()
	if p.leading.After(c.Since) { // a new leader has yet to receive the routers' statistics
		end = cluster.Later(end, p.leading.Add(routerPatience))
	}
	if !end.After(p.now) {
		p.stepCanary(v, cluster.CanaryEnds, SummarizeComparison(&seen.New, &seen.Old, v.app.Current))
		return true
	}
	p.wake(cluster.Earlier(end, p.now.Add(canaryInterval)))
	return false
}

// stepCanary advances the canary of v.
func (p *pass) stepCanary(v *appView, to cluster.CanaryStep, verdict string) {
	p.plan.Deployments = append(p.plan.Deployments, cluster.DeploymentUpdate{ID: v.rolling.ID, Canary: to, Verdict: verdict})
}

// deferCanarySlots defers canary placements in slots that get a replica of the current release in this pass. Both
// replicas would get the same attempt number.
func (p *pass) deferCanarySlots(app *cluster.App) {
	if app.Canary == nil {
		return
	}
	taken := map[int]bool{}
	for _, n := range p.needs {
		if n.app == app.Name && n.group.typ == cluster.ProcessWeb && n.release != app.Canary.Release {
			taken[n.slot] = true
		}
	}
	p.needs = slices.DeleteFunc(p.needs, func(n need) bool {
		return n.app == app.Name && n.release == app.Canary.Release && taken[n.slot]
	})
}

// own filters out the allocations that belong to the other view of an app with a canary.
func (v *appView) own(all []*cluster.Allocation) []*cluster.Allocation {
	if v.app.Canary == nil {
		return all
	}
	var out []*cluster.Allocation
	for _, a := range all {
		if isCanary(v.app, a) == v.canaryOnly {
			out = append(out, a)
		}
	}
	return out
}

// countAttempts includes the attempts of the other view, because both views place replicas in the same slots.
func (v *appView) countAttempts(all []*cluster.Allocation) {
	if v.app.Canary == nil {
		return
	}
	for _, g := range v.groups {
		for _, a := range all {
			if a.Type == g.typ && a.Slot >= 1 && a.Slot <= len(g.slots) {
				s := &g.slots[a.Slot-1]
				s.attempt = max(s.attempt, a.Attempt)
			}
		}
	}
}
