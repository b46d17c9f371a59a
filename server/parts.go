package server

import (
	"context"
	"net/http"

	"paas/identity"
)

// part is one piece of the control plane. It lists the work that the server runs for it,
// and the questions of other hosts that it answers. A feature joins the control plane
// with its line in compose.
type part struct {
	// leading run side by side while this server leads.
	leading []layer
	// always run on every server, leading or not. Each one lies inside those of the parts
	// before it: it ends first, and may use them until then.
	always []layer
	routes []peerRoute
}

// peerRoute is a question that nodes of some roles may ask this server.
type peerRoute struct {
	pattern string // of http.ServeMux
	serve   http.HandlerFunc
	roles   []identity.Role
}

// whileLeading is a part that is one loop of the leader.
func whileLeading(name string, run func(context.Context) error) part {
	return part{leading: []layer{{name, run}}}
}

// serversAsk and hostsAsk are the roles of nodes that may ask.
func serversAsk() []identity.Role { return []identity.Role{identity.RoleServer} }
func hostsAsk() []identity.Role   { return []identity.Role{identity.RoleServer, identity.RoleAgent} }
