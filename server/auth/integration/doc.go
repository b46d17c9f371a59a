// Package integration tests users, tokens and sign-in on whole servers; see package servertest.
package integration
