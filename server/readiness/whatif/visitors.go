package whatif

import (
	"slices"

	"paas/api"
	"paas/cluster"
)

// visitors returns what visitors notice of a loss, or nil unless it takes some routers and leaves others.
func (r *report) visitors(l *loss) *api.VisitorForecast {
	if r.Entry == nil || l.left.RoutersLeft == 0 || l.left.RoutersLeft == r.roles.all.RoutersLeft {
		return nil
	}
	left := slices.ContainsFunc(r.Entry.Routers, func(id cluster.NodeID) bool { return !l.lost[id] })
	unreachable := func(reason string) *api.VisitorForecast {
		return &api.VisitorForecast{Effect: api.LossUnreachable, Reason: reason}
	}
	switch kind := r.Entry.Kind; {
	case kind == api.EntryNone:
		r.advise("entry", "", "paas help failover-address")
		return unreachable("those who use a lost router's address get no response")
	case kind == api.EntryDNS && left && !l.left.Quorum:
		return unreachable("the DNS records of lost routers stay without a quorum")
	case !left:
		r.advise("entry-routers", "", "paas cluster status")
		return unreachable(map[api.EntryKind]string{
			api.EntryFloating:     "no remaining router can hold the floating address",
			api.EntryDNS:          "paas cannot change the DNS records",
			api.EntryLoadBalancer: "the load balancer checks no remaining router",
		}[kind])
	}
	return &api.VisitorForecast{Effect: api.LossFailsOver, Reason: map[api.EntryKind]string{
		api.EntryFloating:     "a remaining router holds the floating address within seconds",
		api.EntryDNS:          "the DNS records of lost routers are removed, and visitors follow within their TTL",
		api.EntryLoadBalancer: "the load balancer sends them to the remaining routers",
	}[r.Entry.Kind]}
}
