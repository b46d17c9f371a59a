package command

import (
	"net/netip"
	"slices"

	"paas/cluster"
	"paas/cluster/setting"
)

// NoteDNSRecords replaces Settings.PublishedIPs and Settings.AdoptedNames.
type NoteDNSRecords struct {
	By
	IPs   []string
	Names []cluster.Hostname
}

func (c NoteDNSRecords) apply(d *cluster.Draft) (Outcome, error) {
	for _, text := range c.IPs {
		if _, err := netip.ParseAddr(text); err != nil {
			return Outcome{}, cluster.Invalid("address", "%s is not an IP address", cluster.Quote(text))
		}
	}
	s := *d.State().Settings()
	ips, names := slices.Compact(slices.Sorted(slices.Values(c.IPs))), slices.Compact(slices.Sorted(slices.Values(c.Names)))
	if slices.Equal(s.PublishedIPs, ips) && slices.Equal(s.AdoptedNames, names) {
		return Outcome{}, errUnchanged
	}
	s.PublishedIPs, s.AdoptedNames = ips, names
	d.PutSettings(s)
	return Outcome{}, nil
}

// checkEntry refuses a changed floating address that a node has, and DNS records without an account.
func checkEntry(s *cluster.State, before, after setting.Values) error {
	if after[setting.DNSRecords] != "" && before[setting.DNSRecords] == "" && s.DNSAccount() == nil {
		return cluster.Conflict("dns_account", "paas cannot maintain DNS records").Because("the cluster has no DNS account").
			WithFix("set one", "paas certs dns set cloudflare --secret -")
	}
	if after[setting.FloatingAddress] == before[setting.FloatingAddress] {
		return nil
	}
	for _, ip := range setting.IPs(after[setting.FloatingAddress]) {
		for n := range s.Nodes() {
			if at, _ := netip.ParseAddrPort(n.Address); at.Addr() == ip || slices.Contains(n.VisitorIPs(), ip) {
				return cluster.Conflict("cluster_setting", "%s cannot be the floating address", ip).
					Because("it is the address of node %s", n.Name).WithHint("choose an address that no host uses")
			}
		}
	}
	return nil
}
