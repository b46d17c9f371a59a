// Package controltest starts a real one-server store for the tests of a single feature. It opens no socket, so these
// tests can run in a synctest bubble.
package controltest
