package rest

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"paas/cluster"
)

// ClientConfig holds a server's address and the caller's credentials.
type ClientConfig struct {
	// URL is the server's address: "https://127.0.0.1:7443". Plain http is for
	// loopback only: a token is never sent in the clear.
	URL   string
	Token cluster.Redacted
	// TLS is how the server is known, usually identity.PinnedConfig; nil: the
	// system's roots.
	TLS *tls.Config
	// Others are more servers of the cluster, host:port, for when the one of URL cannot
	// be reached. They have to be known by TLS, not by the system's roots.
	Others []string
	// Learned receives the list of servers in each response, and the address of its sender. It may be nil.
	Learned func(servers []string, from string)
	// Stale lets any server serve reads from its own copy of the state.
	Stale bool
	// LastKnown receives the reason when a read falls back to stale data, because there is no leader. If it is nil,
	// such a read fails.
	LastKnown func(why error)
	// Dial connects to the server when both are in one process; nil: over the network.
	Dial    func(ctx context.Context) (net.Conn, error)
	Version string // of the program, for the User-Agent
	// Stub, if not nil, responds in place of a server, except to WebSockets. Package apitest sets it.
	Stub func(context.Context, Request) (*http.Response, error)
}

// Client sends requests to a server, and fails over to the others. It is safe for concurrent use.
type Client struct {
	base          *url.URL
	config        ClientConfig
	order         *serverOrder
	serverVersion *atomic.Pointer[string] // of the latest response
	agent         string
	source        string  // see As
	outage        *outage // of one visit, see As; nil: every question waits for a leader
	http          *http.Client
	upgrade       *http.Client // HTTP/1.1 only: WebSockets need it
}

const (
	dialTimeout = 5 * time.Second
	// responseTimeout limits the wait for the first byte of a response.
	responseTimeout = 30 * time.Second
	// LongTimeout is the Request.Timeout for requests that wait for containers to stop.
	LongTimeout = 15 * time.Minute
	// streamSilence without even a heartbeat means that the server is gone.
	streamSilence = 3 * StreamHeartbeat
	// pingTimeout closes a silent HTTP/2 connection just after its streams have given up. Later requests would otherwise
	// reuse it, and never reach another server.
	pingTimeout = streamSilence + time.Second - responseTimeout
	// maxResponse limits the size of a JSON response, and maxProblem that of an error.
	maxResponse = 64 << 20
	maxProblem  = 64 << 10
)

// NewClient makes a client. It connects when it is used.
func NewClient(cfg ClientConfig) (*Client, error) {
	u, err := url.Parse(cfg.URL)
	if err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http") || u.User != nil {
		return nil, cluster.Invalid("url", "invalid server address").WithHint("use an address such as https://paas.example.com:7443")
	}
	if u.Scheme == "http" && !loopback(u.Hostname()) {
		return nil, cluster.Invalid("url", "insecure server address").Because("the token would be sent unencrypted").
			WithHint("use https://" + u.Host)
	}
	u.Path, u.RawQuery, u.Fragment = strings.TrimSuffix(u.Path, "/"), "", ""
	w := &serverOrder{}
	transport := func(protocols ...string) *http.Transport {
		t := &http.Transport{
			Proxy:                 http.ProxyFromEnvironment,
			DialContext:           cfg.dialer(u.Host, w),
			TLSHandshakeTimeout:   dialTimeout,
			ExpectContinueTimeout: 2 * time.Second,
			IdleConnTimeout:       30 * time.Second,
			TLSClientConfig:       &tls.Config{MinVersion: tls.VersionTLS12},
			Protocols:             new(http.Protocols),
			HTTP2:                 &http.HTTP2Config{SendPingTimeout: responseTimeout, PingTimeout: pingTimeout},
		}
		if cfg.TLS != nil {
			t.TLSClientConfig = cfg.TLS.Clone()
		}
		t.TLSClientConfig.NextProtos = protocols
		if cfg.Dial != nil {
			t.MaxIdleConnsPerHost = 32 // connections within a process cost nothing but memory
		}
		t.Protocols.SetHTTP1(true)
		t.Protocols.SetHTTP2(len(protocols) > 1)
		return t
	}
	return &Client{base: u, config: cfg, order: w, serverVersion: new(atomic.Pointer[string]),
		agent:   strings.TrimSpace("paas " + cfg.Version),
		http:    &http.Client{Transport: transport("h2", "http/1.1"), CheckRedirect: noRedirect},
		upgrade: &http.Client{Transport: transport("http/1.1"), CheckRedirect: noRedirect},
	}, nil
}

// noRedirect keeps the token from travelling: this API never redirects.
func noRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

func loopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || (err == nil && ip.IsLoopback())
}

// As returns a client that uses another token and shares c's connections. source is the address of the user it acts
// for; only a server in the same process trusts it. lastKnown replaces ClientConfig.LastKnown. The client is meant for
// one page view: once a request has found no leader, later requests do not wait for one.
func (c *Client) As(token cluster.Redacted, source string, lastKnown func(why error)) *Client {
	other := *c
	other.config.Token, other.config.LastKnown, other.source, other.outage = token, lastKnown, source, &outage{}
	return &other
}

// Close closes idle connections.
func (c *Client) Close() {
	c.http.CloseIdleConnections()
	c.upgrade.CloseIdleConnections()
}
