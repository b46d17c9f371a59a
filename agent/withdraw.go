package agent

import (
	"context"
	"sync"
	"time"

	"paas/cluster"
)

const (
	// routerProbeTime limits the search for another router, and maxProbedRouters the connections for it.
	routerProbeTime  = 2 * time.Second
	maxProbedRouters = 16
	// drainInterval is the time between two such searches on a draining node.
	drainInterval = 2 * time.Second
	// maxMisses is how many searches in a row must fail until a draining router takes traffic again. One slow search would
	// otherwise let a check pass, after which a load balancer counts its failures from the start.
	maxMisses = 3
)

// Withdraw sends the floating address and the traffic of load balancers to other routers, and returns when they have had
// the time to follow. Call it while Run is running, before the node stops.
func (a *Agent) Withdraw(ctx context.Context) {
	if a.router == nil {
		return
	}
	var handover sync.WaitGroup
	defer handover.Wait()
	handover.Go(func() { a.keeper.Withdraw(ctx) })
	if a.reachesOtherRouter(ctx) {
		a.router.Withdraw(ctx)
	}
}

// followDrain tells the router whether load balancers should avoid it, until ctx ends.
func (a *Agent) followDrain(ctx context.Context) error {
	for misses := 0; ctx.Err() == nil; {
		var again <-chan time.Time
		self, _ := a.hosts.member(a.config.Node().ID)
		alone := misses >= maxMisses || len(otherRouters(a.hosts.now(), self.ID)) == 0
		a.router.SetDraining(self.Draining && !alone)
		if self.Draining {
			again = time.After(drainInterval)
		}
		misses++
		if !self.Draining || a.reachesOtherRouter(ctx) {
			misses = 0
		}
		select {
		case <-a.rosterChanged:
		case <-again:
		case <-ctx.Done():
		}
	}
	return nil
}

func (a *Agent) reachesOtherRouter(ctx context.Context) bool {
	return anyOtherRouter(ctx, a.hosts.now(), a.config.Node().ID, func(ctx context.Context, id cluster.NodeID) bool {
		conn, err := a.tunnelDialer.Probe(ctx, id)
		if err == nil {
			_ = conn.Close() // it carried nothing
		}
		return err == nil
	})
}

// anyOtherRouter reports whether a load balancer has an alternative to self. Without one, a failing health check would
// only turn visitors away.
func anyOtherRouter(ctx context.Context, r *cluster.Roster, self cluster.NodeID, responds func(context.Context, cluster.NodeID) bool) bool {
	ctx, cancel := context.WithTimeout(ctx, routerProbeTime)
	defer cancel()
	others := otherRouters(r, self)
	results := make(chan bool, len(others))
	for _, id := range others {
		go func() { results <- responds(ctx, id) }()
	}
	found := false
	for range others {
		if <-results {
			found = true
			cancel()
		}
	}
	return found
}

// otherRouters returns up to maxProbedRouters routers besides self that are not draining.
func otherRouters(r *cluster.Roster, self cluster.NodeID) (ids []cluster.NodeID) {
	for _, m := range r.Members {
		if m.Router && !m.Draining && m.ID != self && len(ids) < maxProbedRouters {
			ids = append(ids, m.ID)
		}
	}
	return ids
}
