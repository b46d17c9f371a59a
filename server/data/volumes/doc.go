// Package volumes creates, attaches, moves, clones, imports and restores volumes, and gives users access to their files.
//
// A move, a clone or a restore is a copy in the state, so a new leader finishes it (copy_loop.go). The data of a database
// is a volume too, so its restore in place is also here.
package volumes
