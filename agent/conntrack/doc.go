// Package conntrack reads and deletes the kernel's connection tracking entries for UDP over IPv4. They hold the original
// destination of a redirected datagram, which SO_ORIGINAL_DST reports only for TCP.
package conntrack
