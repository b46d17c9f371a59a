// Package replica makes a node run its assignments. A Reconciler compares the assignments with the containers,
// and one goroutine per allocation starts, checks, restarts and stops its container. Observations go to a Board.
// The package never talks to a server, and containers outlive it.
package replica
