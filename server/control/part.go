package control

import (
	"context"
	"fmt"
	"net/http"
	"runtime/debug"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/identity"
)

// Part lists what a feature adds to a server. A feature joins with one line in Server.assemble.
type Part struct {
	// Leading run concurrently while this server is the leader.
	Leading []Loop
	// Always run on every server. Each one ends before the loops that are listed before it, so it may use them.
	Always []Loop
	// Routes serve requests of other nodes.
	Routes []PeerRoute
	// API sets the feature's services; nil if it has none.
	API func(*api.Services)
	// Operations are the kinds of long work that tasks can run.
	Operations []Operation
	// Metrics returns the samples that the leader records for the feature; nil if it has none.
	Metrics func(*cluster.State) []metric.SampleSet
}

// PeerRoute is a route for nodes with certain roles.
type PeerRoute struct {
	pattern string // of http.ServeMux
	serve   http.HandlerFunc
	roles   []identity.Role
}

// ServerRoute returns a route that only other servers may call.
func ServerRoute(pattern string, serve http.HandlerFunc) PeerRoute {
	return PeerRoute{pattern, serve, []identity.Role{identity.RoleServer}}
}

// NodeRoute returns a route that servers and agents may call.
func NodeRoute(pattern string, serve http.HandlerFunc) PeerRoute {
	return PeerRoute{pattern, serve, []identity.Role{identity.RoleServer, identity.RoleAgent}}
}

// Loop is a named background task of a server.
type Loop struct {
	Name string
	Run  func(ctx context.Context) error
}

// CatchPanic turns a panic into an error, as the API does for a request. Defer it. Otherwise a panic would end each leader in turn.
func CatchPanic(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
	}
}
