// Package store makes the cluster's state durable and replicates it with Raft.
//
// Propose encodes a command, Raft commits it on a majority, and every server decodes the same bytes and applies them
// to its cluster.State. Code that reacts to changes waits on Changed and reads the newest State; the state machine
// has no side effects.
//
//	Propose → CBOR → Raft log (bbolt, fsync) → command.Apply → State → Changed
//
// Package command declares the commands and package codec their encoding. See DESIGN.md for the invariants.
package store
