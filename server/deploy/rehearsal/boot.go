package rehearsal

import (
	"cmp"
	"time"

	"paas/cluster"
	"paas/server/deploy/releaseplan"
)

// The current release gets bootFactor times the longest known start, plus bootMargin for a busy node.
const (
	bootFactor = 3
	bootMargin = 15 * time.Second
)

// limitBoot shortens the boot limit of the transferred current release. Production shows how long its code takes to start,
// and the new release how long a start takes on the copy, so a replica that needs much longer has failed.
func (r *run) limitBoot(current *cluster.Release) {
	t := releaseplan.ServingType(current)
	p, usual := current.Processes[t], bootTime(r.State, r.parent, t)
	if usual == nil || r.newBoot == nil || p.Check.Kind == cluster.CheckNone {
		return
	}
	limit := (bootFactor*max(*usual, *r.newBoot) + bootMargin).Round(time.Second)
	p.Check.Boot = min(cmp.Or(p.Check.Boot, cluster.DefaultBootLimit), limit)
	current.Processes[t] = p
}

// bootTime returns the shortest time that a replica of an app's current release took to become healthy, or nil. A longer one
// may include a later outage.
func bootTime(st *cluster.State, app *cluster.App, t cluster.ProcessType) (shortest *time.Duration) {
	for a := range st.ReplicasOf(app.Name) {
		o := a.Observed
		if a.Release != app.Current || a.Type != t || o.StartedAt.IsZero() || o.HealthySince.Before(o.StartedAt) {
			continue
		}
		if took := o.HealthySince.Sub(o.StartedAt); shortest == nil || took < *shortest {
			shortest = &took
		}
	}
	return shortest
}
