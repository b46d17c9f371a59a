// Package runs serves one-off commands, shells in replicas, file copies and port forwarding. They live in the leader's
// memory and end with its term.
package runs
