// Package data groups the features that keep the data of apps. Start with one of these three, each of which imports only
// those after it:
//
//   - databases creates, scales, upgrades and restores databases, and links apps to them.
//   - volumes creates, moves, imports and restores volumes.
//   - backups schedules, tests and expires the backups of both, and chooses the one to restore.
//
// Smaller features and libraries:
//
//   - datarollback rolls an app back together with its data.
//   - pairs runs the failover of a database, and writecheck tests whether it commits writes.
//   - nodeio runs scripts and reads volumes on nodes.
//   - datatest is a cluster with fake nodes, for the tests of volumes and databases.
//   - archive is the format and the storage of backups, and offsite turns backups on once there is a bucket.
//
// For the loss of a whole cluster:
//
//   - recovery backs up the cluster state, and prepares the state of a restored cluster.
//   - statebackup is the format of those backups in a bucket, and backupfile in a file.
//   - lineage finds the latest data of each volume in a bucket, and extract reads it without a cluster.
//   - adoption takes over the volumes that a lost cluster has left on nodes.
package data
