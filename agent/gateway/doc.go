// Package gateway connects the containers of one host to the apps and services that they are linked to.
//
//	container ── db.internal ──► firewall ──► gateway ──────► replica on this host
//	              (dns.go)      (redirects)   (outbound.go) └► tunnel ──► gateway (inbound.go) ──► replica
//
// A link's name has an address in cluster.LinkNetwork, which the host's firewall redirects to the gateway. The source
// address identifies the container, because containers can neither change nor forge theirs (callers.go). Both hosts
// check the link against their last assignments, so no server is needed. Once both sockets are open, package carrier
// copies the bytes. For a database on the same host the kernel forwards them instead (shortcuts.go), unless the
// database has a standby.
//
// UDP takes the same way (udp_*.go), but the gateway copies the datagrams itself, and repeats its checks during a flow.
//
// Within a project, a link also has the target's aliases. A replica's own aliases resolve to its own address.
//
// The gateway opens no port until a container on its host has a link.
package gateway
