// Package interop tests paas's clients against the real Alertmanager, BIND, MinIO, Postfix, Prometheus and rsyslog.
// Each test starts its own server on loopback. The tests have the build tag "interop"; "make interop" unpacks the
// servers and runs them.
package interop
