// Package lineage finds the latest data of each volume in a bucket, whichever backup of the state a recovery starts from.
//
// A volume gets a new archive with each restore in place, rollback with data, clock correction and recovery. An older state
// does not know those archives, so each has a description in the bucket that names its predecessor, and the cluster that
// writes it. A recovery follows that chain. Its last description names the volume with the latest data, which a surviving
// node may still have.
//
// It follows only the archives of the cluster that made the state's backup. Another cluster may have been a test, so its
// data is reported, and a user chooses it by restoring one of its backups. All functions are pure.
package lineage
