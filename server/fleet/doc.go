// Package fleet is the leader's view of the nodes.
//
// It receives heartbeats and observations from agents, marks silent nodes as down, runs the scheduler, and computes each
// node's assignments and routes. Load, disk space and crash logs stay in memory; a new leader learns them again.
package fleet
