package issuance

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"paas/cluster"
	"paas/internal/issuance/proof"
)

const ours = cluster.ClusterID("0123456789abcdef")

// world is a resolver and a network of test servers; an address without one refuses.
type world struct {
	names   map[string][]netip.Addr
	servers map[string]*httptest.Server // by "address:port"
}

func (w world) asker() Prober {
	return Prober{Cluster: ours,
		Lookup: func(_ context.Context, host string) ([]netip.Addr, error) {
			if ips, ok := w.names[host]; ok {
				return ips, nil
			}
			if host == "broken.example.com" {
				return nil, &net.DNSError{Err: "server misbehaving", IsTemporary: true}
			}
			return nil, &net.DNSError{Err: "no such host", IsNotFound: true}
		},
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			s := w.servers[address]
			if s == nil {
				return nil, errors.New("connection refused")
			}
			return (&net.Dialer{}).DialContext(ctx, network, s.Listener.Addr().String())
		}}
}

func TestProbeVerdicts(t *testing.T) {
	router := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !proof.Serve(w, r, ours, r.Host) {
			t.Errorf("not answered: %s", r.URL)
		}
	})
	another := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { proof.Serve(w, r, "fedcba9876543210", r.Host) })
	toHTTPS := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "https://"+r.Host+r.URL.Path, http.StatusMovedPermanently)
	})
	away := http.RedirectHandler("https://parking.example.net/", http.StatusFound)
	failing := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
	w := world{names: map[string][]netip.Addr{}, servers: map[string]*httptest.Server{}}
	serve := func(address string, h http.Handler) {
		s := httptest.NewUnstartedServer(h)
		if strings.HasSuffix(address, ":443") {
			s.StartTLS()
		} else {
			s.Start()
		}
		t.Cleanup(s.Close)
		w.servers[address] = s
	}
	serve("203.0.113.1:80", router)
	serve("203.0.113.2:443", router)
	serve("203.0.113.3:80", http.NotFoundHandler())
	serve("203.0.113.4:80", another)
	serve("203.0.113.5:80", toHTTPS)
	serve("203.0.113.5:443", router)
	serve("203.0.113.6:80", away)
	serve("203.0.113.7:80", failing)
	serve("10.0.0.3:80", http.NotFoundHandler())
	serve("100.100.0.3:80", http.NotFoundHandler())
	serve("10.0.0.1:80", router)
	serve("[2001:db8::1]:80", router)
	for name, c := range map[string]struct {
		addresses string
		want      Verdict
		https     bool
		says      string
	}{
		"a router":               {"203.0.113.1", Here, false, ""},
		"HTTPS alone":            {"203.0.113.2", Here, true, ""},
		"a proxy that redirects": {"203.0.113.5", Here, false, ""},
		"both families":          {"203.0.113.1 2001:db8::1", Here, false, ""},
		"another server": {"203.0.113.3", Elsewhere, false,
			"resolves to 203.0.113.3, which is not this cluster: set an A record to 198.51.100.7"},
		"another cluster":              {"203.0.113.4", Elsewhere, false, "not this cluster"},
		"a parking page":               {"203.0.113.6", Elsewhere, false, "not this cluster"},
		"cloud metadata":               {"169.254.169.254", Elsewhere, false, "not this cluster"},
		"split DNS, to us":             {"10.0.0.1", Here, false, ""},
		"split DNS, to another":        {"10.0.0.3", Unclear, false, ""},
		"a VPN's DNS":                  {"100.100.0.3", Unclear, false, ""},
		"a firewall between":           {"203.0.113.9", Unclear, false, ""},
		"a proxy whose origin is away": {"203.0.113.7", Unclear, false, ""},
		"one right, one wrong":         {"203.0.113.1 203.0.113.3", Unclear, false, ""},
		"no record":                    {"", Unresolved, false, "does not resolve yet: set an A record to 198.51.100.7"},
	} {
		host := strings.ReplaceAll(name, " ", "-") + ".example.com"
		for _, ip := range strings.Fields(c.addresses) {
			w.names[host] = append(w.names[host], netip.MustParseAddr(ip))
		}
		got := w.asker().Probe(t.Context(), host)
		if got.Verdict != c.want || got.HTTPS != c.https {
			t.Errorf("%s: %+v, want verdict %d", name, got, c.want)
		}
		says := got.Explain(host, []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("198.51.100.7")})
		if (says == "") != (c.says == "") || !strings.Contains(says, c.says) {
			t.Errorf("%s: says %q, want %q", name, says, c.says)
		}
	}
	if got := w.asker().Probe(t.Context(), "broken.example.com"); got.Verdict != Unclear {
		t.Errorf("a resolver that fails: %+v, want unclear", got)
	}
}

func TestRecordsToSet(t *testing.T) {
	for addresses, want := range map[string]string{
		"":                           "an A or AAAA record to the public address of this cluster's routers",
		"10.0.0.1 127.0.0.1 fd00::1": "an A or AAAA record to the public address of this cluster's routers (paas cannot detect that address)",
		"198.51.100.7 198.51.100.8":  "an A record to 198.51.100.7 or 198.51.100.8",
		"2001:db8::7":                "an AAAA record to 2001:db8::7",
		"198.51.100.7 2001:db8::7":   "an A record to 198.51.100.7 (AAAA: 2001:db8::7)",
	} {
		var routers []netip.Addr
		for _, ip := range strings.Fields(addresses) {
			routers = append(routers, netip.MustParseAddr(ip))
		}
		if got := Records(routers); got != want {
			t.Errorf("Records(%s) = %q, want %q", addresses, got, want)
		}
	}
}
