// Package integration tests pushes, repositories and Git sources on whole servers; see package servertest.
package integration
