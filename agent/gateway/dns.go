package gateway

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"

	"paas/api/mesh"
	"paas/cluster"
)

const (
	dnsPort = 53
	// nameTTL is the DNS time to live of a link's name, in seconds.
	nameTTL = 5
	// queryTimeout limits the resolution of one query. A TCP connection gets twice as long for each query and its
	// response.
	queryTimeout = 5 * time.Second
)

// HostResolvers returns the host's name servers, and those behind systemd's resolver on loopback.
func HostResolvers() []netip.AddrPort {
	var all []netip.AddrPort
	for _, file := range []string{"/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"} {
		config, err := dns.ClientConfigFromFile(file)
		if err != nil {
			continue
		}
		for _, server := range config.Servers {
			if ip, err := netip.ParseAddr(server); err == nil && !slices.Contains(all, netip.AddrPortFrom(ip, dnsPort)) {
				all = append(all, netip.AddrPortFrom(ip, dnsPort))
			}
		}
	}
	return all
}

// containerResolvers returns the name servers of a container with links: the gateway, and the host's own servers as a
// fallback while the agent restarts.
func (g *Gateway) containerResolvers() []string {
	all := []string{cluster.LinkResolver().String()}
	for _, server := range g.config.Resolvers() {
		if server.Addr().Is4() && !server.Addr().IsLoopback() {
			all = append(all, server.Addr().String())
		}
	}
	return all
}

// serveDNSPacket responds to a DNS query over UDP in the background. It does not keep packet.
func (g *Gateway) serveDNSPacket(ctx context.Context, socket *net.UDPConn, client netip.AddrPort, packet []byte, work *sync.WaitGroup) {
	question, from := new(dns.Msg), client.Addr()
	if len(packet) > dns.DefaultMsgSize || question.Unpack(packet) != nil || !g.busy.Enter(flow{from, cluster.LinkResolver()}, maxBusy) {
		return
	}
	work.Go(func() {
		defer g.busy.Leave(flow{from, cluster.LinkResolver()})
		if answer, err := g.resolve(ctx, "udp", question, from).Pack(); err == nil {
			_, _ = socket.WriteToUDPAddrPort(answer, client) // the client retries
		}
	})
}

// serveDNSStream serves DNS over one TCP connection.
func (g *Gateway) serveDNSStream(ctx context.Context, conn net.Conn, from netip.Addr) {
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	stream := dns.Conn{Conn: conn}
	for conn.SetDeadline(time.Now().Add(2*queryTimeout)) == nil {
		question, err := stream.ReadMsg()
		if err != nil || stream.WriteMsg(g.resolve(ctx, "tcp", question, from)) != nil {
			return
		}
	}
}

// resolve resolves the link names of the querying container, and forwards all other names to the host's name servers.
// That includes other names under .internal, which clouds use too.
func (g *Gateway) resolve(ctx context.Context, network string, question *dns.Msg, from netip.Addr) *dns.Msg {
	if len(question.Question) != 1 {
		return new(dns.Msg).SetRcodeFormatError(question)
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	q := question.Question[0]
	if address, ok := g.addressOf(ctx, strings.ToLower(q.Name), from); ok {
		answer := new(dns.Msg).SetReply(question)
		answer.Authoritative, answer.RecursionAvailable = true, true
		if q.Qtype == dns.TypeA {
			header := dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET, Ttl: nameTTL}
			answer.Answer = []dns.RR{&dns.A{Hdr: header, A: address.AsSlice()}}
		}
		return answer
	}
	client := dns.Client{Net: network}
	for _, server := range g.config.Resolvers() {
		if answer, _, err := client.ExchangeContext(ctx, question, server.String()); err == nil {
			answer.Compress = true // keeps it within its original size
			return answer
		}
	}
	return new(dns.Msg).SetRcode(question, dns.RcodeServerFailure)
}

// addressOf returns the address of name if it belongs to a link of the container at from.
func (g *Gateway) addressOf(ctx context.Context, name string, from netip.Addr) (netip.Addr, bool) {
	name = strings.TrimSuffix(name, ".")
	isAlias := func(l mesh.Link) bool { return slices.Contains(l.Aliases, name) }
	if !strings.HasSuffix(name, ".internal") && !g.aliases.has(g.config.Assignments(), name) && !g.oneOffHasLink(isAlias) {
		return netip.Addr{}, false // other names must not wait for Docker, which identifies the caller
	}
	caller, _ := g.caller(ctx, from) // an unknown container has no links
	for _, l := range caller.Links {
		switch {
		case isAlias(l) && caller.IsSelf(l):
			return from, true
		case isAlias(l) || string(l.Host) == name:
			return l.Address(), true
		}
	}
	return netip.Addr{}, false
}

// oneOffHasLink reports whether a one-off command on this host has a link that matches.
func (g *Gateway) oneOffHasLink(match func(mesh.Link) bool) bool {
	g.callers.mu.Lock()
	defer g.callers.mu.Unlock()
	for _, a := range g.callers.oneOffs {
		if slices.ContainsFunc(a.Links, match) {
			return true
		}
	}
	return false
}

// aliasIndex caches the aliases of all links of a host, which are up to 40,000 for one project.
type aliasIndex struct {
	mu    sync.Mutex
	of    []mesh.Assignment // the source of names
	names map[string]bool
}

// has reports whether a link of the assignments has an alias. It builds the index again for each new slice.
func (x *aliasIndex) has(all []mesh.Assignment, alias string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(all) != len(x.of) || len(all) > 0 && &all[0] != &x.of[0] {
		x.of, x.names = all, map[string]bool{}
		for i := range all {
			for _, l := range all[i].Links {
				for _, name := range l.Aliases {
					x.names[name] = true
				}
			}
		}
	}
	return x.names[alias]
}
