// Package ports serves the API for public ports. It changes App.Ports, and reports the routers that cannot listen.
// Package router/tcp carries the connections.
package ports
