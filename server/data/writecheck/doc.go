// Package writecheck tests whether databases commit writes. A database whose disk hangs or is full still accepts
// connections, so its TCP health check passes. The leader runs the tests and keeps their results in memory.
package writecheck
