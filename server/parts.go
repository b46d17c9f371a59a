package server

import (
	"context"
	"net/http"

	"paas/api"
	"paas/cluster"
	"paas/identity"
)

// part lists what a feature adds to a server. A feature joins with one line in Server.compose.
type part struct {
	// leading run concurrently while this server is the leader.
	leading []layer
	// always run on every server. Each one ends before the loops that are listed before it, so it may use them.
	always []layer
	// routes serve requests of other nodes.
	routes []peerRoute
	// API sets the feature's services; nil if it has none.
	API func(*api.Services)
	// Metrics returns the samples that the leader records for the feature; nil if it has none.
	Metrics func(*cluster.State) []cluster.Reading
}

// peerRoute is a route for nodes with certain roles.
type peerRoute struct {
	pattern string // of http.ServeMux
	serve   http.HandlerFunc
	roles   []identity.Role
}

// serverRoute returns a route that only other servers may call.
func serverRoute(pattern string, serve http.HandlerFunc) peerRoute {
	return peerRoute{pattern, serve, []identity.Role{identity.RoleServer}}
}

// nodeRoute returns a route that servers and agents may call.
func nodeRoute(pattern string, serve http.HandlerFunc) peerRoute {
	return peerRoute{pattern, serve, []identity.Role{identity.RoleServer, identity.RoleAgent}}
}

// layer is one part of a running server.
type layer struct {
	name string
	run  func(ctx context.Context) error
}
