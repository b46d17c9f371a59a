// Package command declares the commands that change the cluster's state, and applies them.
//
// A command is plain data. Encode turns it into a log entry, Decode reads it back, and Apply computes the next
// cluster.State. Package store replicates the entries; this package does no I/O.
//
// Apply reads no clock and no random numbers, and does not depend on map order: times and IDs are fields of the
// command. A rejected command changes nothing and returns a *cluster.Error. See ../DESIGN.md for the invariants.
package command
