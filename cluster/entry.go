package cluster

import "net/netip"

const alertFloatingUnheld AlertName = "floating-address-lost"

// RouterEntry is a router's part in the ways by which visitors reach the cluster.
type RouterEntry struct {
	// Holds is set while it has the floating address and has announced it, and Eligible while it could take it over.
	Holds    bool `json:"holds,omitempty"`
	Eligible bool `json:"eligible,omitempty"`
	// Problem explains why it cannot hold or announce the floating address.
	Problem string `json:"problem,omitempty"`
	// Checked is set while a load balancer checks its health.
	Checked bool `json:"checked,omitempty"`
}

// maxPublicIPs allows an address of each IP version.
const maxPublicIPs = 2

// ValidatePublicIPs reports why all cannot be Node.PublicIPs.
func ValidatePublicIPs(all []string) error {
	for _, text := range all {
		if ip, err := netip.ParseAddr(text); err != nil || !ip.IsGlobalUnicast() || ip.Zone() != "" {
			return Invalid("public-ip", "%s is not an address that visitors can reach", Quote(text)).
				WithFlags("for example", "public-ip=203.0.113.10")
		}
	}
	if len(all) > maxPublicIPs {
		return Invalid("public-ip", "a node cannot have %d public addresses", len(all)).Because("the limit is %d", maxPublicIPs)
	}
	return nil
}

// VisitorIPs returns the addresses at which visitors reach n: PublicIPs, or else the one that it advertises.
func (n *Node) VisitorIPs() (all []netip.Addr) {
	for _, text := range n.PublicIPs {
		if ip, err := netip.ParseAddr(text); err == nil {
			all = append(all, ip.Unmap())
		}
	}
	if at, err := netip.ParseAddrPort(n.Address); err == nil && all == nil && at.Addr().IsGlobalUnicast() {
		all = append(all, at.Addr().Unmap())
	}
	return all
}

// maxFloatingCandidates limits the routers that elect the holder of the floating address. Each is connected to all others.
const maxFloatingCandidates = 9

// FloatingCandidates returns the routers that may hold the floating address. Servers come first.
func (r *Roster) FloatingCandidates() (all []NodeID) {
	for _, servers := range []bool{true, false} {
		for _, m := range r.Members {
			if m.Router && m.Server == servers && len(all) < maxFloatingCandidates {
				all = append(all, m.ID)
			}
		}
	}
	return all
}
