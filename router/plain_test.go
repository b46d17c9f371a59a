package router

import (
	"bufio"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/router/certs/certstest"
)

func plainLoopback(c *Config) { c.PlainLoopback, c.HTTPSPort = true, 8443 }

// Browsers open http://APP.localhost:8080 without a warning, and no certificate of the cluster's.
func TestPrivateNamesAreServedPlainOnLoopback(t *testing.T) {
	up := backend(t, "a-1", http.HandlerFunc(echoHeader))
	sticky := routeTo("blog.localhost", up)
	sticky.Traffic = &cluster.TrafficRules{Sticky: true}
	table := tableOf(1, sticky, routeTo("blog.example.com", up))
	for _, tt := range []struct {
		name   string
		change func(*Config)
		url    string
		want   int
	}{
		{"private", plainLoopback, "http://blog.localhost/", 200},
		{"public", plainLoopback, "http://blog.example.com/", 308},
		{"a real server", func(c *Config) { c.HTTPSPort = 443 }, "http://blog.localhost/", 308},
		{"a proxy's client without TLS", func(c *Config) { plainLoopback(c); trusting("127.0.0.0/8")(c) }, "http://blog.localhost/", 308},
		{"unknown", plainLoopback, "http://other.localhost/", 404},
	} {
		r := start(t, certstest.NewStore(t), tt.change)
		r.SetTable(table)
		resp := getResponse(t, r.client(t), tt.url)
		body := readAll(t, resp)
		if resp.StatusCode != tt.want {
			t.Errorf("%s: %s = %d, want %d", tt.name, tt.url, resp.StatusCode, tt.want)
		}
		if tt.want != 200 {
			continue
		}
		var got http.Header
		if err := json.Unmarshal([]byte(body), &got); err != nil {
			t.Fatal(err)
		}
		if got.Get("X-Forwarded-Proto") != "http" || got.Get("X-Forwarded-Port") != "80" ||
			got.Get("X-Forwarded-Host") != "blog.localhost" {
			t.Errorf("%s: the app is told %v", tt.name, got)
		}
		if c := resp.Header.Get("Set-Cookie"); !strings.HasPrefix(c, stickyCookie) || strings.Contains(c, "Secure") {
			t.Errorf("%s: the cookie is %q, want one for http", tt.name, c)
		}
	}
}

// farConn is a connection that another host made.
type farConn struct{ net.Conn }

func (farConn) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 8080} }
func (farConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 2), Port: 4711} }

func TestPrivateNamesOfOtherHostsAreSentToHTTPS(t *testing.T) {
	r := start(t, certstest.NewStore(t), plainLoopback)
	r.SetTable(tableOf(1, routeTo("blog.localhost", backend(t, "a-1", say("x")))))
	client, server := net.Pipe()
	defer client.Close()
	_ = client.SetDeadline(time.Now().Add(20 * time.Second))
	r.active.Go(func() { r.servePlain(farConn{server}) })
	if _, err := io.WriteString(client, "GET / HTTP/1.1\r\nHost: blog.localhost\r\nConnection: close\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	resp, err := http.ReadResponse(bufio.NewReader(client), nil)
	if err != nil || resp.StatusCode != 308 || resp.Header.Get("Location") != "https://blog.localhost:8443/" {
		t.Errorf("from another host: %v, %v; want a redirect", resp, err)
	}
}

// An app made for production insists on HTTPS, and knows port 443 only.
func TestAppsThatRequireHTTPSRedirect(t *testing.T) {
	app := func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Strict-Transport-Security", "max-age=31536000; includeSubDomains")
		if to := req.URL.Query().Get("to"); to != "" {
			w.Header().Set("Location", to)
			w.WriteHeader(http.StatusMovedPermanently)
		}
	}
	near, server := start(t, certstest.NewStore(t), plainLoopback), start(t, certstest.NewStore(t), func(c *Config) { c.HTTPSPort = 8443 })
	table := tableOf(1, routeTo("blog.localhost", backend(t, "a-1", http.HandlerFunc(app))))
	near.SetTable(table)
	server.SetTable(table)
	for _, tt := range []struct {
		r              *running
		url, location  string
		want           string
		insistsOnHTTPS bool
	}{
		{near, "http://blog.localhost/", "https://blog.localhost/login?a=1", "https://blog.localhost:8443/login?a=1", false},
		{near, "http://blog.localhost/", "HTTPS://blog.localhost", "https://blog.localhost:8443", false},
		{near, "http://blog.localhost/", "https://blog.localhost:80/", "https://blog.localhost:8443/", false},
		{near, "http://blog.localhost/", "https://blog.localhost:9000/", "https://blog.localhost:9000/", false},
		{near, "http://blog.localhost/", "https://example.com/", "https://example.com/", false},
		{near, "http://blog.localhost/", "/login", "/login", false},
		{near, "https://blog.localhost/", "https://blog.localhost/", "https://blog.localhost/", false},
		{server, "https://blog.localhost/", "https://blog.localhost/", "https://blog.localhost/", true},
	} {
		for name, c := range map[string]*http.Client{"1": tt.r.client1(t), "2": tt.r.client(t)} {
			resp := getResponse(t, c, tt.url+"?to="+strings.ReplaceAll(tt.location, "?", "%3F"))
			_ = readAll(t, resp)
			if got := resp.Header.Get("Location"); got != tt.want {
				t.Errorf("HTTP/%s %s: the app says %s, the client gets %s, want %s", name, tt.url, tt.location, got, tt.want)
			}
			if got := resp.Header.Get("Strict-Transport-Security") != ""; got != tt.insistsOnHTTPS {
				t.Errorf("HTTP/%s %s: Strict-Transport-Security passes on: %v, want %v", name, tt.url, got, tt.insistsOnHTTPS)
			}
		}
	}
}
