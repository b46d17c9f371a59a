// Package proof lets a router prove over HTTP that it belongs to a cluster. It is separate from package issuance so that
// the CLI can use it without a DNS library.
package proof
