// Package statebackup stores scheduled backups of the cluster state in a bucket. Package recovery makes and restores them.
//
// A backup is one file with the state and a list of large parts. Each part is a file of its own, which later backups
// share. All files are encrypted with the cluster's backup key, and are in the folder cluster-KEY-GENERATION. KEY is a
// hash of the key. GENERATION is the time of the cluster's restore, or 0 if it was never restored. A cluster writes and
// deletes only in its own folder, so a restored cluster and its original cannot damage each other's backups.
package statebackup
