package scheduler

import (
	"time"

	"paas/cluster"
)

// sweep moves on what is already on its way out: drained replicas stop when no
// request is left, stopped ones are forgotten when nothing of them is left.
func (p *pass) sweep(v *appView) {
	for i := range v.replicas {
		r := &v.replicas[i]
		switch r.a.Desired {
		case cluster.DesiredDrain:
			if p.drained(v, r) {
				p.stop(r)
				p.noteCut(v, r)
			}
		case cluster.DesiredStop:
			if (r.node == nil || r.dead()) && !p.remembered(r) && !p.teaches(v, r) {
				p.plan.Forget = append(p.plan.Forget, r.a.ID)
			}
		}
	}
}

// drained reports whether r can be told to stop without cutting a request off,
// or its drain deadline has passed.
func (p *pass) drained(v *appView, r *replica) bool {
	if r.lost() || r.dead() {
		return true
	}
	p.markVolatile()
	deadline := r.a.DesiredAt.Add(p.drainTime(v, r))
	if !deadline.After(p.now) {
		return true
	}
	p.wakeDrain(r, deadline)
	quiet := p.acks.silent == 0 || !p.patience(r.a.DesiredAt, routerPatience).After(p.now)
	return quiet && p.acks.spoken(r.a.DesiredIndex) && p.acks.inFlight[r.a.ID] == 0
}

// noteCut reports the requests that r still has at the end of its drain time. More time would not help one that has failed.
func (p *pass) noteCut(v *appView, r *replica) {
	n := p.acks.inFlight[r.a.ID] - p.acks.streams[r.a.ID]
	if n > 0 && r.healthy() && !r.lost() && !r.a.Hung() && p.state.Supports(cluster.LevelHangs) {
		p.plan.Cuts = append(p.plan.Cuts, cluster.Cut{ID: r.a.ID, Requests: n, Drain: p.drainTime(v, r)})
	}
}

// drainTime returns how long r may finish its requests. The default grows to the app's timeout, unless the app is
// stopped or a slot is empty. That slot may wait for r, and one WebSocket would keep it empty for all that time.
func (p *pass) drainTime(v *appView, r *replica) time.Duration {
	drain, root := orDefault(r.rollout.Drain, cluster.DefaultDrain), p.state.RootOf(v.app)
	if drain != cluster.DefaultDrain || root == nil || root.Traffic == nil || root.Traffic.Timeout <= drain || r.bound() {
		return drain
	}
	filled := map[int]bool{}
	for i := range v.replicas {
		if o := &v.replicas[i]; o.a.Type == r.a.Type && o.present() {
			filled[o.a.Slot] = true
		}
	}
	if wanted := v.app.Quantity(r.a.Type); wanted == 0 || len(filled) < wanted {
		return drain
	}
	return root.Traffic.Timeout
}

// wakeDrain comes back when time alone may end r's drain.
func (p *pass) wakeDrain(r *replica, deadline time.Time) {
	if p.acks.silent > 0 {
		p.wake(cluster.Earlier(deadline, p.patience(r.a.DesiredAt, routerPatience)))
	}
	p.wake(deadline)
}
