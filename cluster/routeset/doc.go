// Package routeset holds the route table by app, so that a change costs the leader, the network and each router only
// the routes of the apps that it affects.
package routeset
