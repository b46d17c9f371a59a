// Package ipv6 gives the containers on a bridge private IPv6 addresses, and a route through the host.
//
// Docker's own IPv6 is not used. It cannot be added to a network that has containers, is not filtered before Docker 27, and
// turns on forwarding in a way that costs the host the routes from its router advertisements.
package ipv6
