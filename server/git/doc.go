// Package git keeps the bare repositories of one server and runs the git programs that
// work on them.
//
// It deals with paths, refs and objects. Package githost handles deploys, authorization
// and replication. Every git process has limits of memory and
// time, reads no configuration of the host, and ends with the context that it was
// started for.
package git
