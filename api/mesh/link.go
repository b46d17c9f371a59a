package mesh

import "paas/cluster"

// Link is an app's link as the gateways of its hosts see it.
type Link struct {
	cluster.Link
	// ToID identifies the linked app; "" if an older server sent the link.
	ToID cluster.AppID `cbor:",omitempty"`
	// Hosts run replicas of the linked app. Each of them chooses among its own.
	Hosts []LinkHost
	// Service is set if the link points to one database, on at most one host. Connections to any other host are stale.
	Service bool `cbor:",omitempty"`
	// Sleeps is set if the linked app scales to zero. The node reports connections to it, which wake it.
	Sleeps bool `cbor:",omitempty"`
	// Aliases are more names for Host: those of a service of the same project.
	Aliases []string `cbor:",omitempty"`
	// Exact is set if cluster.LinkedWebPort is forwarded unchanged, like all other ports.
	Exact bool `cbor:",omitempty"`
}

// IsSelf reports whether the names of l belong to the container of a itself, and not to any replica of its app.
func (a *Assignment) IsSelf(l Link) bool {
	return l.To == a.App && len(l.Aliases) > 0 && len(a.Callers) > 0
}

// HostEntries returns the names of the links for /etc/hosts, as "NAME:ADDRESS". They resolve even while the agent
// restarts. The container's own names are missing, because it has no address before it starts.
func (a *Assignment) HostEntries() (entries []string) {
	for _, l := range a.Links {
		entries = append(entries, string(l.Host)+":"+l.Address().String())
		if a.IsSelf(l) {
			continue
		}
		for _, alias := range l.Aliases {
			entries = append(entries, alias+":"+l.Address().String())
		}
	}
	return entries
}

// LinkHost is a possible destination of a link.
type LinkHost struct {
	Node cluster.NodeID
	Zone string
}
