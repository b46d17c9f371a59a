// Package wire parses and writes HTTP messages as bytes.
//
// A head is read into one buffer and parsed once: a Head holds only slices of that buffer, without copies or maps.
// Forwarded heads are rewritten field by field, so that every reader interprets them the same way.
//
// Requests are untrusted: anything that two parsers might read differently is rejected, and net/http accepts every
// accepted request with the same meaning (agree_test.go). Responses come from users' apps, so the package tolerates
// everything in them that net/http tolerates.
//
// The package does no I/O and keeps no state between calls except its buffer pools.
package wire
