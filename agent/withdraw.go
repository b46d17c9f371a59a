package agent

import (
	"context"
	"slices"

	"paas/cluster"
)

// Withdraw sends the traffic of load balancers to other routers, and returns when they have had the time to follow. Call
// it while Run is running, before the node stops.
func (a *Agent) Withdraw(ctx context.Context) {
	if a.router != nil && hasOtherRouter(a.hosts.now(), a.config.Node().ID) {
		a.router.Withdraw(ctx)
	}
}

// followDrain tells the router whether load balancers should avoid it.
func (a *Agent) followDrain() {
	if a.router != nil {
		a.router.SetDraining(drainsTraffic(a.hosts.now(), a.config.Node().ID))
	}
}

func drainsTraffic(r *cluster.Roster, self cluster.NodeID) bool {
	m, _ := r.Member(self)
	return m.Draining && hasOtherRouter(r, self)
}

// hasOtherRouter reports whether a load balancer has an alternative to self. Without one, a failing health check would
// only turn visitors away.
func hasOtherRouter(r *cluster.Roster, self cluster.NodeID) bool {
	return slices.ContainsFunc(r.Members, func(m cluster.Member) bool { return m.Router && !m.Draining && m.ID != self })
}
