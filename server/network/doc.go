// Package network groups the features that make apps reachable: domains and certificates, DNS providers, and public
// ports. Package router carries the traffic.
package network
