package api

import "paas/cluster"

// EntryKind is the way in which visitors find another router when one is lost.
type EntryKind string

// The kinds of an Entry.
const (
	EntryNone         EntryKind = "none"
	EntryFloating     EntryKind = "floating-address"
	EntryDNS          EntryKind = "dns-records"
	EntryLoadBalancer EntryKind = "load-balancer"
)

// Entry describes how visitors reach the routers.
type Entry struct {
	Kind      EntryKind        `json:"kind" enum:"none,floating-address,dns-records,load-balancer"`
	Text      string           `json:"text"`
	Addresses []string         `json:"addresses,omitempty" doc:"The floating addresses, or those in the base domain's records"`
	Holder    string           `json:"holder,omitempty" doc:"The name of the node that has the floating address"`
	Routers   []cluster.NodeID `json:"routers,omitempty" doc:"Those among which visitors fail over"`
	Problems  []string         `json:"problems,omitempty"`
}

// VisitorForecast is what visitors notice of a loss that leaves some routers.
type VisitorForecast struct {
	Effect LossEffect `json:"effect" enum:"fails-over,unreachable"`
	Reason string     `json:"reason"`
}
