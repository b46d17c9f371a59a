// Package hostnet finds the addresses of this host, and the networks of its containers. It reads them from the network
// interfaces, so it needs no Docker Engine and is never out of date.
package hostnet
