package rest

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/cluster"
	"paas/cluster/format"
)

// HeaderServers lists the host:port of each server of a multi-server cluster. Every server accepts every request.
const HeaderServers = "Paas-Servers"

// dialFallbackDelay is the delay before the next server is dialed in parallel. A host that is down does not refuse
// connections.
const dialFallbackDelay = 300 * time.Millisecond

// dialResult is the result of dialing one address.
type dialResult struct {
	conn net.Conn
	at   string
	err  error
}

// dialAny returns the first connection to succeed, and its address. It starts the dials in order, dialFallbackDelay
// apart, or immediately after a failure. If all fail, it returns the first error.
func dialAny(ctx context.Context, dial func(ctx context.Context, address string) (net.Conn, error),
	addresses []string) (conn net.Conn, at string, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan dialResult, len(addresses)) // each address sends one
	next := time.NewTimer(0)
	defer next.Stop()
	var refused error
	for open := 0; len(addresses) > 0 || open > 0; {
		select {
		case <-next.C:
			if len(addresses) == 0 {
				continue
			}
			address := addresses[0]
			addresses, open = addresses[1:], open+1
			go func() {
				conn, err := dial(ctx, address)
				results <- dialResult{conn, address, err}
			}()
			next.Reset(dialFallbackDelay)
		case r := <-results:
			open--
			if r.err == nil {
				go closeLateConns(results, open)
				return r.conn, r.at, nil
			}
			if refused == nil {
				refused = r.err
			}
			next.Reset(0)
		}
	}
	return nil, "", refused
}

// closeLateConns closes the connections of the n dials that are still pending.
func closeLateConns(results <-chan dialResult, n int) {
	for range n {
		if r := <-results; r.conn != nil {
			_ = r.conn.Close() // it was never used
		}
	}
}

// serverOrder tracks the server that a client tries before its configured one.
type serverOrder struct {
	mu        sync.Mutex
	preferred string   // host:port; "" if there is none
	used      string   // host:port that was connected to last
	learned   []string // the servers in the latest response, which the first command of a context does not know yet
}

func (w *serverOrder) learn(servers []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.learned = slices.Clone(servers)
}

func (w *serverOrder) setLastUsed(address string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.used = address
}

func (w *serverOrder) last() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.used
}

func (w *serverOrder) prefer(to string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.preferred = to
}

// ordered returns the addresses in dial order.
func (w *serverOrder) ordered(base string, others []string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := []string{base}
	if w.preferred != "" && w.preferred != base {
		all = []string{w.preferred, base}
	}
	for _, other := range slices.Concat(others, w.learned) {
		if !slices.Contains(all, other) {
			all = append(all, other)
		}
	}
	return all
}

// dialer connects to the server that the client was made for, or to another one.
func (cfg ClientConfig) dialer(base string, w *serverOrder) func(ctx context.Context, network, address string) (net.Conn, error) {
	d := &net.Dialer{Timeout: dialTimeout, KeepAlive: 15 * time.Second}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if cfg.Dial != nil {
			return cfg.Dial(ctx)
		}
		addresses := w.ordered(base, cfg.Others)
		if address != base || len(addresses) == 1 {
			w.setLastUsed(base)
			return d.DialContext(ctx, network, address) // of a proxy, or there is no other
		}
		conn, at, err := dialAny(ctx, func(ctx context.Context, address string) (net.Conn, error) {
			return d.DialContext(ctx, network, address)
		}, addresses)
		if err == nil {
			w.setLastUsed(at)
		}
		return conn, err
	}
}

// recordServers passes the server list in a response to the client's owner.
func (c *Client) recordServers(h http.Header) {
	text := h.Get(HeaderServers)
	if text == "" || c.config.Learned == nil {
		return
	}
	var servers []string
	for part := range strings.SplitSeq(text, ",") {
		host, port, err := net.SplitHostPort(strings.TrimSpace(part))
		if err != nil || net.ParseIP(host) == nil || len(servers) == maxServers {
			return // our servers never send this
		}
		servers = append(servers, net.JoinHostPort(host, port))
	}
	c.order.learn(servers)
	c.config.Learned(servers, c.order.last())
}

// LastServer returns the host:port of the latest connection, or "".
func (c *Client) LastServer() string { return c.order.last() }

// maxServers bounds how many servers a client remembers.
const maxServers = 32

// CodeNoLeader is the error code of a server that knows no leader. It has not processed the request.
const CodeNoLeader = "no_leader"

// leaderSearchTimeout bounds the search for a server that knows a leader.
const leaderSearchTimeout = 2 * time.Second

// HeaderLeaderWait limits how long a read waits for a leader, as a duration like "3s". After that the caller uses stale
// data or gives up.
const HeaderLeaderWait = "Paas-Patience"

// defaultLeaderWait is the client's value for HeaderLeaderWait. An election takes less than a second.
const defaultLeaderWait = 3 * time.Second

// LeaderWait returns how long r may wait for a leader, capped at most.
func LeaderWait(r *http.Request, most time.Duration) time.Duration {
	d, err := time.ParseDuration(r.Header.Get(HeaderLeaderWait))
	if err != nil || d < 0 || d > most || !safeMethod(r.Method) {
		return most
	}
	return d
}

// codeNotLeader is the error code of a server that lost leadership during a request and changed nothing.
const codeNotLeader = "not_leader"

// shouldRetry reports whether the read q is retried after err. The server then waits for the next leader.
func shouldRetry(q Request, err error) bool {
	return !q.mutates() && cluster.HasCode(err, codeNotLeader)
}

// mutates reports whether q is a write.
func (q Request) mutates() bool { return q.Method != "" && q.Method != http.MethodGet }

// IsNoLeader reports whether err has the code CodeNoLeader.
func IsNoLeader(err error) bool {
	return cluster.HasCode(err, CodeNoLeader)
}

// switchServer reports whether err means that the server knows no leader while another server does, as after a
// partition or removal. Later requests try that other server first.
func (c *Client) switchServer(ctx context.Context, err error) bool {
	if !IsNoLeader(err) || len(c.config.Others) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, leaderSearchTimeout)
	defer cancel()
	found := make(chan string, len(c.config.Others)) // each sends one
	for _, address := range c.config.Others {
		go func() {
			if !c.knowsLeader(ctx, address) {
				address = ""
			}
			found <- address
		}()
	}
	for range c.config.Others {
		if address := <-found; address != "" {
			c.order.prefer(address)
			c.Close() // idle connections go to the previous server
			return true
		}
	}
	return false
}

// knowsLeader reports whether the server at address knows a leader.
func (c *Client) knowsLeader(ctx context.Context, address string) bool {
	st, err := LocalStatus[struct{ Leader string }](ctx, c, address)
	return err == nil && st.Leader != ""
}

// StatusPath is the route at which a client asks a server for its leader.
const StatusPath = "/v1/status"

// LocalStatus returns the status of the server at address (host:port), without forwarding to the leader.
func LocalStatus[T any](ctx context.Context, c *Client, address string) (status T, err error) {
	cfg := c.config
	cfg.URL, cfg.Others, cfg.Learned, cfg.LastKnown, cfg.Stale = "https://"+address, nil, nil, nil, true
	other, err := NewClient(cfg)
	if err != nil {
		return status, err
	}
	defer other.Close()
	return Call[T](ctx, other, Request{Path: StatusPath})
}

// outage records that a dashboard request has already found no leader.
type outage struct {
	mu  sync.Mutex
	err error // guarded by mu
}

// reason returns why there is no leader, or nil if there may be one.
func (o *outage) reason() error {
	if o == nil {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.err
}

func (o *outage) record(err error) {
	if o == nil || !IsNoLeader(err) {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.err = err
}

// doWithFailover sends a request. Without a leader, a read falls back to one server's stale state.
func (c *Client) doWithFailover(ctx context.Context, q Request) (*http.Response, error) {
	if why := c.outage.reason(); why != nil && !q.mutates() {
		return c.readStale(ctx, q, why)
	}
	q.brief = c.config.LastKnown != nil && !q.mutates()
	res, err := c.open(ctx, q)
	if err == nil {
		return res, nil
	}
	c.outage.record(err)
	return c.readStale(ctx, q, err)
}

// stream makes a request for a stream, which only a leader grants.
func (c *Client) stream(ctx context.Context, q Request) (*http.Response, error) {
	if why := c.outage.reason(); why != nil && !q.mutates() {
		return nil, why
	}
	q.brief = c.outage != nil && !q.mutates()
	res, err := c.open(ctx, q)
	c.outage.record(err)
	return res, err
}

// readStale repeats a request that failed with err as a stale read, if the caller accepts stale data.
func (c *Client) readStale(ctx context.Context, q Request, err error) (*http.Response, error) {
	if c.config.LastKnown == nil || !IsNoLeader(err) || q.mutates() {
		return nil, err
	}
	q.stale = true
	res, staleErr := c.openOnce(ctx, q)
	if staleErr != nil {
		return nil, err
	}
	c.config.LastKnown(err)
	return res, nil
}

// headerVersion tells authenticated clients the server's version.
const headerVersion = "Paas-Version"

func (c *Client) recordVersion(h http.Header) {
	if version := h.Get(headerVersion); version != "" {
		c.serverVersion.Store(&version)
	}
}

// ServerVersion returns the version in the latest response. It returns "" if there was none, or the server is too old to
// send it.
func (c *Client) ServerVersion() string {
	if version := c.serverVersion.Load(); version != nil {
		return format.OneLine(*version)
	}
	return ""
}
