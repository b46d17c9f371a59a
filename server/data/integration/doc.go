// Package integration tests volumes, backups and links to databases on whole servers; see package servertest.
package integration
