package router

import (
	"bufio"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/pires/go-proxyproto"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/router/access"
	"paas/router/certs/certstest"
)

// echoHeader is an app that responds with the request's headers.
func echoHeader(w http.ResponseWriter, req *http.Request) { _ = json.NewEncoder(w).Encode(req.Header) }

func trusting(words ...string) func(*Config) {
	return func(c *Config) {
		c.HTTPSPort = 443
		c.Trusted, _ = access.ParseProxies(words)
	}
}

const traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

// forwardedHeaders holds the forwarding headers of a request.
const forwardedHeaders = "X-Forwarded-For: 6.6.6.6, 198.51.100.7\r\nX-Request-ID: edge-1\r\nTraceparent: " + traceparent + "\r\n"

func TestTrustedProxiesAreBelieved(t *testing.T) {
	r := start(t, certstest.NewStore(t), trusting("127.0.0.1"))
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(echoHeader))), routeTo("www.a.localhost"),
		cluster.Route{Host: "b.localhost", App: "other", Internal: true}))
	for _, tt := range []struct {
		more              string
		proto, host, port string
	}{
		{"", "https", "a.localhost", "443"},
		{"X-Forwarded-Proto: http\r\n", "http", "a.localhost", "80"},
		{"X-Forwarded-Host: www.a.localhost:8443\r\n", "https", "www.a.localhost:8443", "8443"},
		{"X-Forwarded-Host: b.localhost\r\nX-Forwarded-Port: 444\r\n", "https", "a.localhost", "444"},
		{"X-Forwarded-Host: evil.example\r\nX-Forwarded-Proto: ftp\r\nX-Forwarded-Port: x\r\n", "https", "a.localhost", "443"},
	} {
		c := r.raw(t, "a.localhost")
		fmt.Fprintf(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\n%s%s\r\n", forwardedHeaders, tt.more)
		got := readHeader(t, c)
		got.Del("X-Request-Start")
		want := http.Header{
			"X-Forwarded-For": {"198.51.100.7"}, "X-Real-Ip": {"198.51.100.7"}, "X-Request-Id": {"edge-1"}, "Traceparent": {traceparent},
			"X-Forwarded-Proto": {tt.proto}, "X-Forwarded-Host": {tt.host}, "X-Forwarded-Port": {tt.port},
			"Forwarded": {`for=198.51.100.7;host="` + tt.host + `";proto=` + tt.proto},
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%q: replica saw (-want +got)\n%s", tt.more, diff)
		}
	}
}

func TestAProxyThatEndsTLSIsNotRedirected(t *testing.T) {
	for _, trusted := range []bool{true, false} {
		r := start(t, certstest.NewStore(t), trusting(map[bool]string{true: "127.0.0.0/8", false: "192.0.2.1"}[trusted]))
		r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", say("x")))))
		for proto, want := range map[string]int{"https": map[bool]int{true: 200, false: 308}[trusted], "http": 308} {
			req, _ := http.NewRequest("GET", "http://a.localhost/", nil)
			req.Header.Set("X-Forwarded-Proto", proto)
			resp := roundTrip(t, r.client(t), req)
			_ = readAll(t, resp)
			if resp.StatusCode != want {
				t.Errorf("trusted %v, the client used %s: %d, want %d", trusted, proto, resp.StatusCode, want)
			}
		}
	}
}

// Only trusted proxies may name the client of a connection.
func TestPROXYProtocol(t *testing.T) {
	from := &net.TCPAddr{IP: net.ParseIP("198.51.100.7"), Port: 4711}
	for _, trusted := range []string{"127.0.0.1", "192.0.2.1"} {
		r := start(t, certstest.NewStore(t), trusting(trusted))
		r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(echoHeader)))))
		for _, version := range []byte{0, 1, 2} {
			want := "198.51.100.7"
			if version == 0 {
				want = "127.0.0.1"
			}
			for name, addr := range map[string]net.Addr{"http": r.HTTPAddr(), "https": r.HTTPSAddr()} {
				c := fixture.Dial(t, addr.String())
				if version > 0 {
					_, _ = proxyproto.HeaderProxyFromAddrs(version, from, c.RemoteAddr()).WriteTo(c)
				}
				if name == "https" {
					c = tls.Client(c, r.tls("a.localhost"))
				}
				_, err := io.WriteString(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\nConnection: close\r\n\r\n")
				answer, _ := io.ReadAll(bufio.NewReader(c))
				_ = c.Close()
				good := name == "https" && strings.Contains(string(answer), `"X-Forwarded-For":["`+want+`"]`) ||
					name == "http" && strings.Contains(string(answer), " 308 ")
				if allowed := version == 0 || trusted == "127.0.0.1"; good != allowed {
					t.Errorf("version %d on %s, trusted %s: %v %q", version, name, trusted, err, answer)
				}
			}
		}
	}
}

// nginx sends no SNI to its upstreams.
func TestWithoutANameHostDecides(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	table := tableOf(1, routeTo("a.localhost", backend(t, "a-1", say("a"))), routeTo("b.localhost", backend(t, "b-1", say("b"))))
	table.Domain = "localhost"
	r.SetTable(table)
	for proto, c := range map[string]*http.Client{"h2": r.client(t), "h1": r.client1(t)} {
		tr := c.Transport.(*http.Transport)
		tr.TLSClientConfig.InsecureSkipVerify = true
		tr.TLSClientConfig.ServerName = "127.0.0.1" // crypto/tls names no address
		await.True(t, "the cluster's own certificate", func() bool {
			resp, err := c.Get("https://a.localhost/")
			if err == nil {
				_ = resp.Body.Close()
			}
			return err == nil
		})
		for host, want := range map[string]string{"a.localhost": "a", "b.localhost": "b", "nobody.localhost": "H-no-host"} {
			if _, body := get(t, c, "https://"+host+"/"); !strings.Contains(body, want) {
				t.Errorf("%s %s: %q", proto, host, body)
			}
		}
	}
}

func TestClusterProxiesApplyAtOnceAndAfterARestart(t *testing.T) {
	dir := certstest.TempDir(t)
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Dir = dir })
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(echoHeader)))))
	loopback := netip.MustParseAddr("127.0.0.1")
	r.SetProxies(ClusterProxies{Ranges: Proxies{netip.PrefixFrom(loopback, 8)}})
	req, _ := http.NewRequest("GET", "http://a.localhost/", nil)
	req.Header.Set("X-Forwarded-Proto", "https")
	resp := roundTrip(t, r.client(t), req)
	if got := readAll(t, resp); !strings.Contains(got, `"X-Forwarded-Proto":["https"]`) {
		t.Errorf("behind a proxy that terminates TLS, the app gets %s", got)
	}
	r.stop()
	r = start(t, certstest.NewStore(t), func(c *Config) { trusting("192.0.2.1")(c); c.Dir = dir })
	if got := r.trusted(); len(got) != 2 || !got.Trusts(loopback) {
		t.Errorf("after a restart with a flag: %v", got)
	}
	r.SetProxies(ClusterProxies{Exclusive: true})
	if len(r.trusted()) != 0 {
		t.Errorf("after a user unset the setting: %v", r.trusted())
	}
}
