// Package datarollback rolls an app back together with its databases and volumes.
//
// Before each release command, the deployment records a point in the backups of each linked database. A rollback restores
// that point into a second volume while everything runs. It then stops the app and the databases, and one command swaps
// all volumes and the release. So neither release runs with the other's data, and a failed restore causes no downtime.
// A database stays the same record, so that links, passwords, ports and Compose files need no change.
//
// An image update and a migration service also record points of volumes, because they make a backup first. No other
// deployment has one: the last scheduled backup may be a day old, so a rollback leaves the volume alone.
//
// The deployment of that swap has the replaced volumes as its points. An undo is therefore one more rollback, which has
// nothing to restore. After a failover or a move, it copies the kept volume to the present node.
package datarollback
