// Package registrytest is a minimal client of an OCI registry, for tests.
package registrytest
