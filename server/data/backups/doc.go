// Package backups makes, copies, tests and expires the backups of volumes and databases, and manages their bucket. The
// leader runs a keeper for each archive, and package archive stores the files.
//
// For a restore, it chooses a backup and supplies its content as a Restoration. Packages volumes and databases carry the
// restore out.
package backups
