// Package statebackup keeps scheduled backups of the cluster state in a bucket. It does not know what they hold.
//
// A backup is one file with the state and a list of large parts. Each part is a file of its own, which later backups
// share. All files are encrypted with the cluster's backup key, and lie in the folder cluster-KEY-GENERATION. KEY is a
// hash of the key. GENERATION is 0 for a cluster that was never restored, and else the time of its restore. A cluster
// writes and deletes only in its own folder, so a restored cluster and its original cannot damage each other's backups.
package statebackup
