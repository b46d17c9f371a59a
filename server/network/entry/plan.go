package entry

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/hostnet"
	"paas/server/network/dnsprovider"
)

const (
	// stableTime is how long a router must be up before its address is added, so that a flapping one stays out.
	stableTime = time.Minute
	// maxAddresses limits a record set, so that a response fits into one datagram.
	maxAddresses = 8
	// maxTTL is the longest time to live, in seconds, that is not reported as a problem.
	maxTTL = 300
)

// targets are the routers' addresses, by what DNS should do with them. Each list is sorted.
type targets struct {
	// stable addresses are added, and fresh ones only kept. The draining ones serve if there are no others.
	stable, fresh, draining []netip.Addr
	// own has all addresses whose records paas may remove.
	own []netip.Addr
	// nodes has the router of each address.
	nodes map[netip.Addr]cluster.NodeID
}

// spansRouters reports whether ips has addresses of different routers.
func (t targets) spansRouters(ips []netip.Addr) bool {
	routers := map[cluster.NodeID]bool{"": true}
	for _, ip := range ips {
		routers[t.nodes[ip]] = true
	}
	return len(routers) > 2
}

// targetsOf also returns when a fresh router becomes stable, or the zero time.
func targetsOf(st *cluster.State, now time.Time) (t targets, changes time.Time) {
	anyPublic := false
	for n := range st.Nodes() {
		anyPublic = anyPublic || n.Router && slices.ContainsFunc(n.VisitorIPs(), hostnet.IsPublic)
	}
	t.own, t.nodes = publishedIn(st), map[netip.Addr]cluster.NodeID{}
	for n := range st.Nodes() {
		if !n.Router {
			continue
		}
		ips := n.VisitorIPs()
		for _, ip := range ips {
			t.own, t.nodes[ip] = append(t.own, ip), n.ID
		}
		// Visitors who reach the public routers cannot reach a private one.
		ips = slices.DeleteFunc(ips, func(ip netip.Addr) bool { return anyPublic && !hostnet.IsPublic(ip) })
		switch stableAt := n.StateAt.Add(stableTime); {
		case n.State != cluster.NodeUp:
		case n.Draining:
			t.draining = append(t.draining, ips...)
		case now.Sub(n.StateAt).Abs() < stableTime:
			t.fresh = append(t.fresh, ips...)
			if changes.IsZero() || stableAt.Before(changes) {
				changes = stableAt
			}
		default:
			t.stable = append(t.stable, ips...)
		}
	}
	for _, list := range []*[]netip.Addr{&t.stable, &t.fresh, &t.draining, &t.own} {
		*list = sorted(*list)
	}
	return t, changes
}

func sorted(ips []netip.Addr) []netip.Addr {
	return slices.Compact(slices.SortedFunc(slices.Values(ips), netip.Addr.Compare))
}

// key is equal for two targets that lead to the same records.
func (t targets) key() string { return fmt.Sprint(t.stable, t.fresh, t.draining) }

// name is a domain whose records paas may maintain.
type name struct {
	host cluster.Hostname
	// base is set for the base domain and its wildcard, whose records paas also creates.
	base bool
	// unproven is set for a custom domain that paas has not adopted yet. Any developer can add one, and it may be a node's
	// own name. It must point to several routers, which only the zone's owner can arrange.
	unproven bool
}

// namesOf returns the cluster's public domains, the most important first.
func namesOf(st *cluster.State) (all []name) {
	s, seen := st.Settings(), map[cluster.Hostname]bool{"": true}
	add := func(n name) {
		if !seen[n.host] && !n.host.Private() {
			seen[n.host], all = true, append(all, n)
		}
	}
	for _, base := range s.BaseDomains() {
		add(name{host: "*." + base, base: base == s.Domain})
		add(name{host: base, base: base == s.Domain})
	}
	add(name{host: s.PublicHost()})
	for d := range st.Domains() {
		_, adopted := slices.BinarySearch(s.AdoptedNames, d.Host)
		add(name{host: d.Host, unproven: !adopted})
	}
	return all
}

// plan is the change of one name's records. Add before you remove.
type plan struct {
	// adopted is set if paas maintains the name.
	adopted     bool
	add, remove []netip.Addr
	// own lists the addresses of the name that paas may remove later, including those in add.
	own []netip.Addr
	// proxied keeps the name behind the provider's proxy, which also hides the added addresses.
	proxied bool
	problem string
}

// planFor never empties a record set, and leaves a name alone unless it points to a router. It adds nothing to a name that
// also points elsewhere, because the name may be moving to another cluster.
func planFor(n name, found dnsprovider.Host, t targets) (p plan) {
	own, foreign := within(found.IPs, t.own), without(found.IPs, t.own)
	switch {
	case found.Indirect && n.base && !strings.HasPrefix(string(n.host), "*."): // a wildcard is often a CNAME of it
		return plan{problem: "it is an alias or has a routing policy, so paas does not change it"}
	case len(own) == 0 && len(foreign) > 0 && n.base && !found.Indirect:
		return plan{problem: fmt.Sprintf("it points to %s, which is not the address of a router, so paas does not change it", foreign[0])}
	case found.Indirect || len(own) == 0 && !n.base:
		return plan{}
	case n.unproven && !t.spansRouters(own):
		return plan{problem: "it points to only one router; add a record for a second one, and paas will maintain it"}
	}
	p.adopted, p.proxied = true, found.Proxied
	for _, inFamily := range []func(netip.Addr) bool{netip.Addr.Is4, netip.Addr.Is6} {
		of := func(ips []netip.Addr) []netip.Addr {
			return slices.DeleteFunc(slices.Clone(ips), func(ip netip.Addr) bool { return !inFamily(ip) })
		}
		usable := func(ips []netip.Addr) []netip.Addr {
			if len(foreign) > 0 {
				return within(of(ips), own)
			}
			return of(ips)
		}
		want := choose(of(own), usable(t.stable), usable(t.fresh), usable(t.draining))
		if len(want) == 0 && len(of(foreign)) == 0 && len(of(own)) > 0 {
			want, p.problem = of(own), fmt.Sprintf("it keeps %s, because no working router can replace its last address", of(own)[0])
		}
		p.add, p.remove = append(p.add, without(want, own)...), append(p.remove, without(of(own), want)...)
	}
	p.own = sorted(slices.Concat(own, p.add))
	switch {
	case p.problem != "":
	case len(foreign) > 0:
		p.problem = fmt.Sprintf("it also points to %s, which is not the address of a router, so paas adds no address to it", foreign[0])
	case found.TTL > maxTTL && !found.Proxied: // visitors then cache only the addresses of the proxy
		p.problem = fmt.Sprintf("its TTL is %d seconds, for which visitors may keep a lost address; lower it to 60", found.TTL)
	}
	return p
}

// choose returns the addresses of one record set, given those that it has.
func choose(have, stable, fresh, draining []netip.Addr) []netip.Addr {
	want := slices.Concat(within(have, stable), within(have, fresh))
	for _, more := range [][]netip.Addr{stable, fresh, within(draining, have), draining} {
		more = without(more, want)
		if want = append(want, more[:max(0, min(len(more), maxAddresses-len(want)))]...); len(want) > 0 {
			break
		}
	}
	return want
}

func within(ips, set []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(ips), func(ip netip.Addr) bool { return !slices.Contains(set, ip) })
}

func without(ips, set []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(ips), func(ip netip.Addr) bool { return slices.Contains(set, ip) })
}
