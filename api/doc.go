// Package api declares the resources of the HTTP API. Each has one file with its service interface, its routes and its
// Client methods. The server implements the interface, and Client implements it over HTTP, so the CLI works with both.
//
// Package rest has the route table, authorization and transport. Package mesh has the protocols between nodes.
package api
