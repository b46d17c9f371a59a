package doctor

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cli/apps"
	"paas/cli/display"
	"paas/cli/routing"
	"paas/cluster"
	"paas/cluster/setting"
)

const (
	lookupTimeout = 3 * time.Second
	maxLookups    = 20 // domains at most: each may take the timeout
)

// servedHost is a host name that routers should have a certificate for.
type servedHost struct {
	cluster.Hostname
	tls     string // the issuer: "acme", "internal"
	routers []netip.Addr
}

// checkDomains checks that the apps' domains resolve to a router, and returns the served domains. server is the URL at
// which c reaches the cluster.
func checkDomains(ctx context.Context, c *api.Client, s *api.ClusterStatus,
	server string) (hosts []servedHost, out []display.Finding) {
	nodes, err := c.Nodes(ctx)
	if err != nil {
		return nil, []display.Finding{display.Broken("domains", err)}
	}
	infos, err := c.Apps(ctx)
	if err != nil {
		return nil, []display.Finding{display.Broken("domains", err)}
	}
	var routers []netip.Addr
	for _, n := range nodes {
		if at, err := netip.ParseAddrPort(n.Address); err == nil && n.Router {
			routers = append(append(routers, at.Addr().Unmap()), setting.IPs(strings.Join(n.PublicIPs, ","))...)
		}
	}
	entries := entriesOf(routers, reachedAt(ctx, server))
	if e := s.Entry; e != nil && e.Kind == api.EntryFloating {
		floating := setting.IPs(strings.Join(e.Addresses, ","))
		routers, entries = append(routers, floating...), entriesOf(floating, reachedAt(ctx, server))
	}
	judge := func(host cluster.Hostname, record string) {
		found, err := lookUp(ctx, string(host))
		out = append(out, checkDomain(host, record, found, err, routers, entries))
	}
	wild := apps.LocalName(string(s.Domain))
	for _, a := range infos {
		list, err := c.Domains(ctx, a.Name)
		if err != nil {
			return hosts, append(out, display.Broken("domains", err))
		}
		for _, d := range list {
			if len(hosts) == maxLookups {
				return hosts, out
			}
			if slices.ContainsFunc(hosts, func(h servedHost) bool { return h.Hostname == d.Host }) {
				continue // another path of the same host name
			}
			hosts = append(hosts, servedHost{d.Host, d.TLS, routers})
			if d.Missing != "" && !d.NextTry.IsZero() { // what DNS lacks is judged below
				out = append(out, display.Warning("certificates",
					"a certificate from the internal CA is served until then; see: paas domains -a "+string(a.Name),
					"%s has no public certificate yet: %s", d.Host, routing.WaitsFor(d, time.Now())))
			}
			if apps.LocalName(string(d.Host)) || d.Default && wild {
				continue // one record is all apps'
			}
			record := string(d.Host)
			if d.Default {
				wild, record = true, "*."+string(s.Domain)
			}
			judge(d.Host, record)
		}
	}
	if !wild { // there is no app yet whose name shows it
		judge("app."+s.Domain, "*."+string(s.Domain))
	}
	return hosts, out
}

// reachedAt lists the addresses of a server's URL.
func reachedAt(ctx context.Context, server string) []netip.Addr {
	u, err := url.Parse(server)
	if err != nil || apps.LocalName(u.Hostname()) {
		return nil
	}
	if ip, err := netip.ParseAddr(u.Hostname()); err == nil {
		return []netip.Addr{ip}
	}
	found, _ := lookUp(ctx, u.Hostname()) // without any, the cluster's own have to do
	return found
}

// entriesOf returns the addresses for DNS records: the routers' public addresses or, if they have only private ones,
// the address at which clients reach the cluster.
func entriesOf(routers, reached []netip.Addr) []netip.Addr {
	local := func(a netip.Addr) bool { return !a.IsGlobalUnicast() }
	inside := func(a netip.Addr) bool { return local(a) || a.IsPrivate() }
	for _, list := range [][]netip.Addr{routers, reached} {
		if public := slices.DeleteFunc(slices.Clone(list), inside); len(public) > 0 {
			return public
		}
	}
	return slices.DeleteFunc(slices.Clone(routers), local)
}

// lookUp asks for A and AAAA records.
func lookUp(ctx context.Context, host string) ([]netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host+".")
}

// checkDomain compares a domain's addresses with the routers'. A mismatch is not an error, because routers may be
// behind a load balancer or NAT. record is the DNS name that should point to entries.
func checkDomain(host cluster.Hostname, record string, found []netip.Addr, err error, routers,
	entries []netip.Addr) display.Finding {
	at, it := "the address of this cluster's router", "it"
	if record != string(host) {
		it = record
	}
	if len(entries) > 0 {
		at = addresses(entries)
	}
	if err != nil || len(found) == 0 {
		why := "it has no A or AAAA record"
		if err != nil {
			why = fmt.Sprint(rest.RootCause(err))
		}
		return display.Broken("domains", cluster.Errorf(cluster.KindUnavailable, "dns", "%s does not resolve", host).
			Because("%s", why).
			WithHint("add an A or AAAA record for "+record+" that points to "+at))
	}
	var elsewhere []netip.Addr
	for _, a := range found {
		if a = a.Unmap(); !slices.Contains(routers, a) && !slices.Contains(entries, a) {
			elsewhere = append(elsewhere, a)
		}
	}
	switch len(elsewhere) {
	case 0:
		return display.Fine("domains", "%s points to a router", host)
	case len(found):
		return display.Warning("domains", "unless it is behind a load balancer or NAT, point "+it+" to "+at,
			"%s points to %s, which is not a known router of this cluster", host, addresses(elsewhere))
	}
	return display.Warning("domains",
		"some requests will miss the cluster: remove the records for "+record+" that point to "+addresses(elsewhere),
		"%s points to a router, but also to %s, which is not a known router of this cluster", host, addresses(elsewhere))
}

func addresses(list []netip.Addr) string {
	var out []string
	for _, a := range list {
		out = append(out, a.String())
	}
	return strings.Join(out, ", ")
}
