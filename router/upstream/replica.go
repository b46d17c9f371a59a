package upstream

import (
	"cmp"
	"context"
	"math"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"paas/cluster"
)

// retiredBit is set in Replica.held while the replica is outside the table.
const retiredBit = int64(1) << 62

// replicaKey identifies a replica across tables. A new address or protocol makes a new Replica, because the old
// connections are useless.
type replicaKey struct {
	allocation cluster.AllocationID
	node       cluster.NodeID
	address    string
	protocol   cluster.Protocol
}

// Replica is the router's state of one replica: its load, health and connections. It survives table changes while the
// replica is in the table or has holders. It is safe for concurrent use.
type Replica struct {
	cluster.Upstream
	ejection
	silence
	hang
	retiredAt atomic.Int64 // Unix nanoseconds
	backlog   backlog
	standing  standing
	stats     atomic.Pointer[Stats] // nil unless the app has a canary
	host      *remote               // nil for this host, or if hosts are not probed
	held      atomic.Int64          // holders, and retiredBit
	streams   atomic.Int64          // the holders that are WebSockets or event streams
	h2c       *http.Transport
	conns     *connPool
	changed   func() // Config.Changed
	listed    int    // calls of Set.List without Unlist; guarded by Set.mu
}

func keyOf(u cluster.Upstream) replicaKey {
	return replicaKey{u.Allocation, u.Node, u.Address, u.Protocol}
}

// Hold counts a request in flight. It fails if the replica has left the table; the caller must then read the table
// again. The count and the retired bit share one word, so no request can start after the replica was seen retired and
// empty.
func (u *Replica) Hold() bool {
	for {
		n := u.held.Load()
		if n&retiredBit != 0 {
			return false
		}
		if u.held.CompareAndSwap(n, n+1) {
			return true
		}
	}
}

// Release undoes one Hold.
func (u *Replica) Release() {
	n := u.held.Add(-1)
	if n&retiredBit == 0 {
		return
	}
	if n == retiredBit {
		u.closeIdle()
	}
	u.changed()
}

// retire refuses new holders and closes idle connections. The rest are closed when the last holder leaves.
func (u *Replica) retire() {
	u.retiredAt.Store(time.Now().UnixNano())
	u.held.Or(retiredBit)
	u.endWaits()
	u.closeIdle()
}

// Drained reports whether u has been outside the table for its whole drain time, after which it is stopped.
func (u *Replica) Drained(now time.Time) bool {
	drain := cmp.Or(u.Drain, cluster.DefaultDrain)
	drain -= min(drain/2, 2*time.Second) // the leader's clock started before the table arrived
	return u.held.Load()&retiredBit != 0 && now.UnixNano()-u.retiredAt.Load() >= int64(drain)
}

// closeIdle closes the connections without a request in flight.
func (u *Replica) closeIdle() {
	u.h2c.CloseIdleConnections()
	u.conns.expire(math.MaxInt64)
}

// revive lets a replica that came back into the table be held again.
func (u *Replica) revive() { u.held.And(^retiredBit) }

// markAlive records a sign of life; see silence.
func (u *Replica) markAlive() {
	if u.owedSince.Load() != 0 {
		u.owedSince.Store(0)
	}
	u.endSilence()
}

func (u *Replica) endSilence() {
	if u.silence.heard() {
		u.changed()
	}
}

// Unavailable reports whether u is ejected, silent or on an unreachable host. It should be used only if no other
// replica is left.
func (u *Replica) Unavailable(now time.Time) bool {
	return u.mute.Load() || u.ejected(now) || u.host != nil && u.host.out.Load()
}

// markRequestSent records a request to u.
func (u *Replica) markRequestSent() {
	u.silence.asked()
	if u.host != nil {
		u.host.ask(time.Now())
	}
}

// Full reports whether another request would only queue inside u.
func (u *Replica) Full() bool { return u.backlog.full(u.InFlight()) }

// InFlight returns the number of holders.
func (u *Replica) InFlight() int64 { return u.held.Load() &^ retiredBit }

// DialError marks a failure before anything could be sent.
type DialError struct{ err error }

func (e *DialError) Error() string { return "connect: " + e.err.Error() }
func (e *DialError) Unwrap() error { return e.err }

// newTransport returns a pool of HTTP/2 connections to one replica. The router enforces the timeouts of requests.
func (s *Set) newTransport(u cluster.Upstream, host *remote) *http.Transport {
	t := &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			c, err := s.connect(ctx, u, host)
			if err != nil {
				return nil, &DialError{err}
			}
			return c, nil
		},
		DisableCompression:     true, // otherwise it would request gzip and decompress responses
		MaxIdleConnsPerHost:    1024,
		IdleConnTimeout:        s.config.IdleTimeout,
		MaxResponseHeaderBytes: maxResponseHead,
		Protocols:              new(http.Protocols),
	}
	t.Protocols.SetUnencryptedHTTP2(true)
	return t
}

// connect dials a replica.
func (s *Set) connect(ctx context.Context, u cluster.Upstream, host *remote) (net.Conn, error) {
	limit := s.config.ConnectTimeout
	if host != nil {
		limit = s.config.RemoteConnectTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if host == nil {
		return s.config.Dial(ctx, u)
	}
	return host.dial(ctx, func(ctx context.Context) (net.Conn, error) { return s.config.Dial(ctx, u) })
}

// dialTCP is the default of Config.Dial.
func dialTCP(ctx context.Context, u cluster.Upstream) (net.Conn, error) {
	var d net.Dialer
	return d.DialContext(ctx, "tcp", u.Address)
}

// Begin records that a request is sent to u. Pass the result to Responded.
func (u *Replica) Begin() Ticket {
	t := u.backlog.enter()
	u.markRequestSent()
	return t
}

// Succeeded records that u sent a response, which ends its ejection.
func (u *Replica) Succeeded() {
	u.forgive()
	u.markAlive()
}

// Responded records how long the response to a request took to begin.
func (u *Replica) Responded(t Ticket, took time.Duration) { u.backlog.responded(t, took) }

// Awaited reports whether a request was sent to u after its last response.
func (u *Replica) Awaited() bool { return u.since.Load() != 0 }

// Silent reports whether u is in the route table and ignores pings, and since when it owes a response.
func (u *Replica) Silent(now time.Time) (since time.Time, silent bool) {
	since, silent = u.silent(now)
	return since, silent && u.held.Load()&retiredBit == 0
}

// Conn returns an idle HTTP/1 connection, or dials one. Set roundTrip if the request has no streamed body: the check
// that the connection is still idle is then left to Conn.RoundTrip.
func (u *Replica) Conn(roundTrip bool) (*Conn, error) { return u.conns.get(roundTrip) }

// Dial opens a new HTTP/1 connection.
func (u *Replica) Dial() (*Conn, error) { return u.conns.open(context.Background()) }

// H2C returns the transport for HTTP/2 without TLS.
func (u *Replica) H2C() *http.Transport { return u.h2c }

// Stats returns the counters of u's release, or nil if its app has no canary to compare.
func (u *Replica) Stats() *Stats { return u.stats.Load() }

// SetStats sets the result of Stats.
func (u *Replica) SetStats(s *Stats) { u.stats.Store(s) }
