package service

import (
	"net/netip"
	"slices"
	"strings"

	"paas/cluster"
	"paas/cluster/hostnet"
)

// addDefaults chooses the address, and for a new cluster the domain, unless they are set.
func (in *installation) addDefaults() (err error) {
	r, to := in.request, "192.0.2.1:7443" // a documentation address, which takes the default route
	if in.join != nil {
		to = in.join.Addresses[0]
	}
	if in.next.get("advertise") == "" {
		ip, err := in.SourceAddress(to)
		if err != nil && len(r.PublicIPs) == 0 {
			return cluster.Invalid("advertise", "cannot determine this host's address").Because("it has no default route").
				WithHint("specify it: --advertise IP")
		} else if err != nil {
			ip = r.PublicIPs[0]
		}
		in.Notef("Nodes will reach this host at %s; to use another address: --advertise IP\n", ip)
		if in.next, err = in.next.with("advertise", ip.String()); err != nil {
			return err
		}
	}
	if err := in.addPublicName(); err != nil {
		return err
	}
	if r.Join != "" || r.Restore != nil || in.next.get("domain") != "" || in.next.variable("PAAS_JOIN") != "" {
		return nil
	}
	return in.addDomain()
}

// advertised returns the node's address. It has the zero value if the flag is invalid, which CheckFlags reports.
func (in *installation) advertised() netip.Addr {
	ip, _ := netip.ParseAddr(in.next.get("advertise"))
	return ip
}

// warnOfLostAddress names the repair for a node that advertises an address which the host no longer has. It changes nothing,
// because a floating address or a VPN that is down looks the same.
func (in *installation) warnOfLostAddress() {
	old := in.advertised()
	if in.node == nil || !old.IsValid() || in.request.Values("advertise") != nil || in.HasAddress(old) {
		return
	}
	now, err := in.SourceAddress(netip.AddrPortFrom(old, 7443).String())
	if err == nil && hostnet.IsPublic(old) && !hostnet.IsPublic(now) { // NAT
		return
	}
	next := "IP"
	if err == nil {
		next = now.String()
	}
	in.Warnf("this node advertises %s, but the host does not have that address; if it has changed, add: --advertise %s", old, next)
}

// addPublicName adds the name by which clients reach a server to its certificate, because git verifies it. Behind NAT,
// the server also puts the first of these names into login commands.
func (in *installation) addPublicName() (err error) {
	name, domain := in.request.PublicName, in.next.get("domain")
	if name == "" && !hostnet.IsPublic(in.advertised()) && !cluster.Hostname(domain).Private() {
		name = domain
	}
	if in.next.role() != "server" || name == "" || name == in.advertised().String() {
		return nil
	}
	names := slices.DeleteFunc(in.next.values("tls-san"), func(other string) bool { return other == name })
	position := len(names)
	if in.request.PublicGiven {
		position = 0
	}
	in.next, err = in.next.with("tls-san", slices.Insert(names, position, name)...)
	return err
}

// addDomain derives the domain of a new cluster from the host's address, preferring a public one.
func (in *installation) addDomain() (err error) {
	known := append(slices.Clone(in.request.PublicIPs), in.advertised())
	ip := known[0]
	if i := slices.IndexFunc(known, hostnet.IsPublic); i >= 0 && !in.request.PublicGiven {
		ip = known[i]
	}
	if !ip.IsValid() {
		return nil
	}
	domain := strings.NewReplacer(".", "-", ":", "-").Replace(ip.StringExpanded()) + ".sslip.io"
	switch {
	case hostnet.IsPublic(ip):
	case in.next.get("acme-email") != "" && in.next.get("acme-directory") == "":
		return cluster.Invalid("address", "Let's Encrypt cannot issue certificates for %s", domain).
			Because("%s is a private address, and paas does not know the host's public one", ip).
			WithHint("copy it from your provider's console, and add: --public-address IP\nor use your own domain: --domain DOMAIN")
	case !in.request.PublicGiven:
		in.Warnf("%s is a private address, so %s works only within its network", ip, domain)
		in.Notef("  For a host behind NAT, install with --public-address IP. To correct it later: paas help nat\n")
	}
	in.Notef("Apps will be at APP.%s, a name from the public DNS service sslip.io; to use your own: --domain DOMAIN\n", domain)
	in.next, err = in.next.with("domain", domain)
	return err
}
