// Package integration tests jobs, one-off commands and renames on whole servers; see package servertest.
package integration
