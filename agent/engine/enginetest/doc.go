// Package enginetest provides an in-memory container engine for tests. A contract test in package agent keeps it
// consistent with Docker.
package enginetest
