// Package hostcheck tests whether apps can work on this host. It starts an idle container like a replica, and connects
// to it and from it on the paths of the router and of links. It needs no registry, and no packet leaves the host.
package hostcheck
