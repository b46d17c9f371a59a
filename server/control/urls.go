package control

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/hostnet"
	"paas/cluster/setting"
)

// HomeURL returns the HTTPS URL of the cluster's domain, where routers serve the API and the dashboard.
func (p *Plane) HomeURL(st *cluster.State) string {
	return p.WebPorts().SecureURL(st.Settings().Domain)
}

// HasPublicCertificate reports whether clients can expect a certificate that they trust at one of the cluster's own
// names: one from ACME, an uploaded one, or that of a proxy in front of the routers.
func (p *Plane) HasPublicCertificate(st *cluster.State, host cluster.Hostname) bool {
	v := p.EffectiveSettings(st)
	return !host.Private() && (v.Directory() != "" || v[setting.TrustProxy] != "" || st.Coverage().Of(host) != nil)
}

// PublicURL returns the URL of the API in links. Without the setting, it is the base domain if that spares users a
// certificate warning or a private address.
func (p *Plane) PublicURL() string {
	st := p.Store.State()
	s := st.Settings()
	if s.PublicURL != "" {
		return s.PublicURL
	}
	if _, err := st.Domain(s.Domain); err == nil || s.Domain.Private() || p.foreignDomain.Load() == s.Domain {
		return p.ServerURL() // an app or another site there would receive the tokens of links
	}
	// A proxy has the same addresses for all of its sites, so DNS does not show where it sends the base domain.
	if p.HasPublicCertificate(st, s.Domain) && p.EffectiveSettings(st)[setting.TrustProxy] == "" || isPrivate(p.oldestServer(st)) {
		return p.HomeURL(st)
	}
	return p.ServerURL()
}

// domainCheckInterval is the time between two lookups of WatchDomain.
const domainCheckInterval = time.Minute

// WatchDomain keeps links away from a base domain that does not point to where its subdomains do, until ctx ends. Apps need
// only the wildcard record, so the name itself may belong to another site.
func (p *Plane) WatchDomain(ctx context.Context, lookup func(context.Context, string) ([]netip.Addr, error)) error {
	for ctx.Err() == nil {
		domain := p.Store.State().Settings().Domain
		if domain != "" && !domain.Private() {
			if routers, err := lookup(ctx, "paas-dns-check."+string(domain)); err == nil && len(routers) > 0 {
				base, _ := lookup(ctx, string(domain)) // a name without addresses is of no use either
				foreign := domain
				if slices.ContainsFunc(base, func(a netip.Addr) bool { return slices.Contains(routers, a) }) {
					foreign = ""
				}
				p.foreignDomain.Store(foreign)
			}
		}
		pause, cancel := context.WithTimeout(ctx, domainCheckInterval)
		_ = p.Until(pause, func(st *cluster.State) (bool, error) { return st.Settings().Domain != domain, nil })
		cancel()
	}
	return nil
}

// ServerURL returns the URL of a server's own port. Behind NAT it has the name under which clients know this server. It
// prefers a floating address on the same kind of network, which outlasts the server.
func (p *Plane) ServerURL() string {
	address := p.oldestServer(p.Store.State())
	if isPrivate(address) && len(p.config.Names) > 0 {
		return p.apiURL(p.config.Names[0])
	}
	for _, ip := range p.heldAddresses(p.Store.State()) {
		if floating := p.apiAddress(ip.String()); isPrivate(floating) == isPrivate(address) {
			return "https://" + floating
		}
	}
	return "https://" + address
}

// oldestServer returns the address of the oldest server that is up, which does not depend on the leader.
func (p *Plane) oldestServer(st *cluster.State) string {
	var oldest *cluster.Node
	for n := range st.Servers() {
		if (n.ID == p.Self || n.State == cluster.NodeUp) && (oldest == nil || n.CreatedAt.Before(oldest.CreatedAt)) {
			oldest = n
		}
	}
	if oldest == nil || oldest.ID == p.Self || oldest.Address == "" {
		return p.config.Address
	}
	return oldest.Address
}

// isPrivate reports whether an IP:port is on a private network. The users of a server on loopback are on its host.
func isPrivate(address string) bool {
	at, err := netip.ParseAddrPort(address)
	return err == nil && !at.Addr().IsLoopback() && !hostnet.IsPublic(at.Addr())
}

// heldAddresses returns the floating addresses while a server holds them. After a restore, they may be on another network.
func (p *Plane) heldAddresses(st *cluster.State) []netip.Addr {
	all := setting.IPs(setting.Floating(st))
	for n := range st.Servers() {
		if all != nil && p.HoldsFloating != nil && p.HoldsFloating(n.ID) {
			return all
		}
	}
	return nil
}

func (p *Plane) apiURL(host string) string { return "https://" + p.apiAddress(host) }

func (p *Plane) apiAddress(host string) string {
	_, port, _ := net.SplitHostPort(p.config.Address) // made by net.JoinHostPort
	return net.JoinHostPort(host, port)
}

// DashboardURL returns the dashboard's URL. A local cluster uses plain HTTP, because browsers trust that on localhost
// but do not trust the internal CA.
func (p *Plane) DashboardURL() string {
	if s := p.Store.State().Settings(); p.config.Alone && s.Domain == "localhost" && s.PublicURL == "" {
		return "http://localhost:" + strconv.Itoa(p.WebPorts().HTTP)
	}
	return p.PublicURL()
}

// GitURL returns the URL of an app's Git remote.
func (p *Plane) GitURL(app cluster.AppName) string {
	base, _ := p.LoginURL()
	return fmt.Sprintf("%s/git/%s.git", base, app)
}

// LoginURL is PublicURL for the CLI and git. It prefers a server's own port, where they pin the cluster's CA, because
// that works before DNS and certificates do.
func (p *Plane) LoginURL() (address string, pinned bool) {
	st, public, direct := p.Store.State(), p.PublicURL(), p.ServerURL()
	u, err := url.Parse(public)
	if err != nil || public == direct || u.Port() != "" && u.Port() != strconv.Itoa(p.WebPorts().HTTPS) {
		return public, true
	}
	chosen := st.Settings().PublicURL != ""
	hidden := isPrivate(strings.TrimPrefix(direct, "https://")) || p.EffectiveSettings(st)[setting.TrustProxy] != ""
	switch host := u.Hostname(); {
	case (chosen || hidden) && net.ParseIP(host) == nil && p.HasPublicCertificate(st, cluster.Hostname(host)):
		return public, false
	case chosen:
		return p.apiURL(host), true
	}
	return direct, true
}
