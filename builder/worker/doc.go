// Package worker runs builds on a node for the leader.
//
// A build belongs to the Worker rather than to a connection, so the next leader can follow it from its first line. The
// node never calls a server: it receives an Order with the source, asks questions in the build's events, and the leader
// copies the finished image from it.
package worker
