// Package certstest provides an in-memory certs.Remote and other stand-ins for tests that need certificates.
package certstest
