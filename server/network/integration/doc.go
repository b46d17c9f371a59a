// Package integration tests domains, certificates and traffic rules on whole servers; see package servertest.
package integration
