// Package tunnel carries connections from the router or gateway of one host to a container on another, over the mutually
// authenticated port between hosts. A Verifier checks that a replica still runs at an address before it is dialed.
package tunnel
