// Package integration tests nodes, their disks and their loss on whole servers; see package servertest.
package integration
