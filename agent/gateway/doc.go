// Package gateway connects the containers of one host to the apps and services that they are linked to.
//
//	container ── db.internal ──► firewall ──► gateway ──► replica on this host
//	              (names.go)    (redirects)   (near.go) └► tunnel ──► gateway (far.go) ──► replica
//
// A link's name has an address in cluster.LinkNetwork, which the host's firewall redirects to the
// gateway. The source address names the container, because containers can neither change nor forge
// theirs (callers.go). Both hosts check the link against their last assignments, so no server is
// needed. Once both sockets are open, package carrier copies the bytes. To a database on the same
// host the kernel passes them on by itself (shortcuts.go), unless it has a standby.
//
// The gateway opens no port until a container of its host has a link.
package gateway
