package issuance

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/hostnet"
	"paas/internal/issuance/proof"
)

// Verdict is the result of checking where a host name points.
type Verdict uint8

const (
	// Unclear means that the name may point to this cluster. Behind some firewalls and NATs a host cannot reach its own
	// public address, and other hosts do not know theirs.
	Unclear Verdict = iota
	// Here means that a router of this cluster responded at the name.
	Here
	// Unresolved means that the name has no address.
	Unresolved
	// Elsewhere means that another server responded at the name.
	Elsewhere
)

// Finding is a Verdict with its evidence.
type Finding struct {
	Verdict Verdict
	// Address is the address that points elsewhere, or did not respond.
	Address netip.Addr
	// HTTPS is set if a router responded on port 443 only.
	HTTPS bool
}

const (
	// maxProbed limits the addresses of a name that are probed.
	maxProbed    = 4
	dialTimeout  = 3 * time.Second
	probeTimeout = 5 * time.Second
)

// Prober probes where host names point. Nil functions default to the real network.
type Prober struct {
	Cluster cluster.ClusterID
	// Resolver is the DNS server to use, as IP:port. If empty, the system's resolver is used.
	Resolver string
	Lookup   func(ctx context.Context, host string) ([]netip.Addr, error)
	Dial     func(ctx context.Context, network, address string) (net.Conn, error)
}

// Resolve returns the addresses of host.
func (a Prober) Resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	switch {
	case a.Lookup != nil:
		return a.Lookup(ctx, host)
	case a.Resolver != "":
		return lookUp(ctx, a.Resolver, host)
	}
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host+".")
}

// Probe resolves host and probes each of its addresses for this cluster.
func (a Prober) Probe(ctx context.Context, host string) Finding {
	ctx, cancel := context.WithTimeout(ctx, 3*probeTimeout)
	defer cancel()
	addresses, err := a.Resolve(ctx, host)
	var missing *net.DNSError
	if errors.As(err, &missing) && missing.IsNotFound || err == nil && len(addresses) == 0 {
		return Finding{Verdict: Unresolved}
	}
	if err != nil || a.Cluster == "" { // no cluster ID: the router has reached no server since an upgrade
		return Finding{}
	}
	return combineFindings(a.probeAll(ctx, host, addresses[:min(len(addresses), maxProbed)]))
}

// probeAll probes all addresses concurrently.
func (a Prober) probeAll(ctx context.Context, host string, addresses []netip.Addr) []Finding {
	found := make([]Finding, len(addresses))
	done := make(chan struct{})
	for i, ip := range addresses {
		go func() {
			found[i] = a.probeAddress(ctx, host, ip.Unmap())
			done <- struct{}{}
		}()
	}
	for range addresses {
		<-done
	}
	return found
}

// combineFindings combines the findings for the addresses of one name. With one right and one wrong address the CA may
// try either, so an order can succeed.
func combineFindings(found []Finding) Finding {
	var out Finding
	here, elsewhere := 0, 0
	for _, f := range found {
		switch f.Verdict {
		case Here:
			here++
		case Elsewhere:
			elsewhere++
			out.Address = f.Address
		default:
			if elsewhere == 0 {
				out.Address = f.Address
			}
		}
	}
	switch {
	case here == len(found):
		return found[0]
	case elsewhere == len(found):
		out.Verdict = Elsewhere
	}
	return out
}

// probeAddress probes one address over HTTP, which CAs try first, and then over HTTPS.
func (a Prober) probeAddress(ctx context.Context, host string, ip netip.Addr) Finding {
	if ip.IsLinkLocalUnicast() || ip.IsMulticast() || ip.IsUnspecified() || cluster.ServesMetadata(ip) {
		return Finding{Verdict: Elsewhere, Address: ip} // no router has such an address
	}
	plain := a.probeScheme(ctx, "http", host, ip)
	if plain == Here {
		return Finding{Verdict: Here}
	}
	secure := a.probeScheme(ctx, "https", host, ip)
	if secure == Here {
		return Finding{Verdict: Here, HTTPS: true}
	}
	// A response from a private address does not show which server the CA reaches, because of split DNS.
	if (plain == Elsewhere || secure == Elsewhere) && hostnet.IsPublic(ip) {
		return Finding{Verdict: Elsewhere, Address: ip}
	}
	return Finding{Address: ip}
}

// probeScheme probes ip with one scheme. It follows no redirects to other names.
func (a Prober) probeScheme(ctx context.Context, scheme, host string, ip netip.Addr) Verdict {
	dial := a.Dial
	if dial == nil {
		if local, err := hostnet.Read(); err != nil || local.IsContainer(ip) { // any developer can point a domain there
			return Unclear
		}
		dial = (&net.Dialer{Timeout: dialTimeout}).DialContext
	}
	transport := &http.Transport{
		DisableKeepAlives: true,
		// The name may have no certificate yet, and no secret is sent.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			_, port, err := net.SplitHostPort(address)
			if err != nil {
				return nil, err
			}
			return dial(ctx, network, net.JoinHostPort(ip.String(), port))
		},
	}
	defer transport.CloseIdleConnections()
	client := http.Client{Transport: transport, Timeout: probeTimeout, CheckRedirect: func(next *http.Request, via []*http.Request) error {
		if next.URL.Hostname() != host || len(via) > 2 || next.URL.Port() != "" {
			return http.ErrUseLastResponse
		}
		return nil
	}}
	path, want := proof.New(a.Cluster, host)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+"://"+host+path, nil)
	if err != nil {
		return Unclear
	}
	resp, err := client.Do(req)
	if err != nil {
		return Unclear
	}
	defer func() { _ = resp.Body.Close() }()
	body, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<10)) // a partial response does not match
	switch {
	case string(body) == want:
		return Here
	case resp.StatusCode >= 500, resp.StatusCode == http.StatusForbidden, resp.StatusCode == http.StatusTooManyRequests:
		return Unclear // a proxy rejected the probe, but may let the CA through
	}
	return Elsewhere
}

// Explain describes why a CA cannot reach host here, and how to fix that. It returns "" if no problem is known. routers
// are the addresses that the name should point to.
func (f Finding) Explain(host string, routers []netip.Addr) string {
	switch f.Verdict {
	case Unresolved:
		return fmt.Sprintf("%s does not resolve yet: set %s", host, Records(routers))
	case Elsewhere:
		return fmt.Sprintf("%s resolves to %s, which is not this cluster: set %s", host, f.Address, Records(routers))
	}
	return ""
}

// Records describes the DNS records that point to routers, or explains that no public address of a router is known.
func Records(routers []netip.Addr) string {
	var v4, v6 []string
	for _, ip := range routers {
		if ip.IsPrivate() || ip.IsLoopback() || !ip.IsGlobalUnicast() {
			continue
		}
		if ip.Is4() {
			v4 = append(v4, ip.String())
		} else {
			v6 = append(v6, ip.String())
		}
	}
	switch {
	case len(v4) > 0 && len(v6) > 0:
		return "an A record to " + strings.Join(v4, " or ") + " (AAAA: " + strings.Join(v6, " or ") + ")"
	case len(v4) > 0:
		return "an A record to " + strings.Join(v4, " or ")
	case len(v6) > 0:
		return "an AAAA record to " + strings.Join(v6, " or ")
	}
	text := "an A or AAAA record to the public address of this cluster's routers"
	if len(routers) > 0 {
		text += " (paas cannot detect that address)"
	}
	return text
}
