// Package codec defines how the store encodes log entries, snapshots and backups.
//
// Encoding is canonical CBOR: equal values give equal bytes. Decoding is strict: an unknown field is an error,
// because a server that skipped it would reach a different state than its peers.
package codec
