// Package tcp serves the public TCP ports of a router.
//
// It listens on each port of the route table, admits only the allowed client addresses, and copies bytes to the nearest
// node that has a healthy replica. That node chooses the replica, so a route has no addresses.
//
// Unlike links, these connections do not go to the carrier process, and end when paas restarts. A carrier outlives its
// agent, so its connections could not be closed when a port or an address is no longer allowed.
package tcp
