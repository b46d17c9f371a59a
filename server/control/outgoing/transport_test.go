package outgoing

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// The test uses a local proxy that opens no connections.
func TestAllowedRequestsUseTheProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, "asked for "+r.URL.String())
	}))
	defer proxy.Close()
	at, err := url.Parse(proxy.URL)
	if err != nil {
		t.Fatal(err)
	}
	web := Guard{}.Transport(&http.Transport{}, time.Minute) // blocks even this host's own addresses, including the proxy's
	web.proxy = func(*http.Request) (*url.URL, error) { return at, nil }
	web.guard.Lookup = func(context.Context, string) ([]netip.Addr, error) { return nil, errors.New("no such host") }
	client := &http.Client{Transport: web}
	defer client.CloseIdleConnections()
	resp, err := client.Get("http://logs.example.com/lines")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if said, _ := io.ReadAll(resp.Body); string(said) != "asked for http://logs.example.com/lines" {
		t.Errorf("the proxy was %s", said)
	}
	web.proxy = func(*http.Request) (*url.URL, error) { return nil, nil }
	if resp, err := client.Get(proxy.URL); err == nil {
		resp.Body.Close()
		t.Error("without a proxy, a target is on the server itself")
	}
	web.proxy = func(*http.Request) (*url.URL, error) { return nil, errors.New("hunter2") }
	if _, err := client.Get(proxy.URL); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("a proxy that is no URL: %v", err)
	}
}

// The test's proxy forwards each connection to a local test server.
func TestProxyCarriesTLS(t *testing.T) {
	target := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, r.Proto+" "+r.Host)
	}))
	target.EnableHTTP2 = true
	target.StartTLS()
	defer target.Close()
	var asked atomic.Value
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Store(r.Method + " " + r.Host)
		to, err := net.Dial("tcp", target.Listener.Addr().String())
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		from, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			_ = to.Close()
			return
		}
		_, _ = io.WriteString(from, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(to, from); _ = to.Close() }()
		_, _ = io.Copy(from, to)
		_ = from.Close()
	}))
	defer proxy.Close()
	at, err := url.Parse(proxy.URL)
	if err != nil {
		t.Fatal(err)
	}
	trust := target.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	trust.NextProtos = nil
	web := Guard{}.Transport(&http.Transport{TLSClientConfig: trust, ForceAttemptHTTP2: true}, time.Minute)
	web.direct = nil // no request may bypass the proxy
	web.proxy = func(*http.Request) (*url.URL, error) { return at, nil }
	web.guard.Lookup = func(context.Context, string) ([]netip.Addr, error) { return nil, errors.New("no such host") }
	resp, err := (&http.Client{Transport: web}).Get("https://example.com/lines")
	if err != nil {
		t.Fatal(err)
	}
	defer web.proxied.CloseIdleConnections()
	defer resp.Body.Close()
	if said, _ := io.ReadAll(resp.Body); string(said) != "HTTP/2.0 example.com" || asked.Load() != "CONNECT example.com:443" {
		t.Errorf("the proxy got %v, and the target %s", asked.Load(), said)
	}
	if len(trust.NextProtos) > 0 {
		t.Errorf("the caller's settings now have the protocols %v", trust.NextProtos)
	}
}

// The test only checks addresses and opens no connection.
func TestTargetsBehindProxy(t *testing.T) {
	web := Guard{Ports: func() []netip.AddrPort { return []netip.AddrPort{netip.MustParseAddrPort("198.51.100.2:7443")} }}.Transport(&http.Transport{}, time.Minute)
	names := map[string][]netip.Addr{
		"out.example.com":   {netip.MustParseAddr("198.51.100.7")},
		"peer.example.com":  {netip.MustParseAddr("198.51.100.2")},
		"mixed.example.com": {netip.MustParseAddr("198.51.100.7"), netip.MustParseAddr("169.254.1.1")},
		"198.51.100.7":      {netip.MustParseAddr("198.51.100.7")},
		"127.0.0.1":         {netip.MustParseAddr("127.0.0.1")},
		"fe80::1":           {netip.MustParseAddr("fe80::1")},
	}
	web.guard.Lookup = func(_ context.Context, host string) ([]netip.Addr, error) {
		if all := names[host]; all != nil {
			return all, nil
		}
		return nil, errors.New("no such host")
	}
	for address, want := range map[string]bool{
		"https://out.example.com/":       true,
		"https://198.51.100.7":           true,
		"https://unknown.example.com":    true, // only the proxy can look it up
		"https://peer.example.com":       true,
		"https://peer.example.com:7443/": false,
		"http://mixed.example.com":       false,
		"http://127.0.0.1:3100":          false,
		"http://[fe80::1]/":              false,
	} {
		to, err := url.Parse(address)
		if err != nil {
			t.Fatal(err)
		}
		if err := web.checkProxied(t.Context(), to); (err == nil) != want {
			t.Errorf("%s: %v", address, err)
		}
	}
}
