// Package rest is the HTTP machinery of the API. The resources are in package api.
//
// An Endpoint declares a route once, for both sides.
//
// On a server, a Table holds each route with its authorization rule. One middleware authenticates, throttles and
// authorizes all requests, and refuses those without a route. A Client sends requests, and fails over between servers.
//
// Errors are sent as RFC 9457 problem details, and decoded into the same *cluster.Error. They never echo a value that
// the caller sent.
package rest
