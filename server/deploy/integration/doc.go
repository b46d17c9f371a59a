// Package integration tests builds, deployments and rollbacks on whole servers; see package servertest.
package integration
