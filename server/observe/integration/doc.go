// Package integration tests alerts, events, metrics and log drains on whole servers; see package servertest.
package integration
