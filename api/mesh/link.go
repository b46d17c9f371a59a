package mesh

import "paas/cluster"

// Link is an app's link as the gateways of its hosts see it.
type Link struct {
	cluster.Link
	// Hosts run replicas of the linked app. Each of them chooses among its own.
	Hosts []LinkHost
	// Service is set if the link points to one database, on at most one host. Connections to any other host are stale.
	Service bool `cbor:",omitempty"`
	// Sleeps is set if the linked app scales to zero. The node reports connections to it, which wake it.
	Sleeps bool `cbor:",omitempty"`
}

// LinkHost is a possible destination of a link.
type LinkHost struct {
	Node cluster.NodeID
	Zone string
}
