package upstream

import (
	"context"
	"math"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"paas/cluster"
)

// retiredBit is set in upstream.held while the replica is outside the table.
const retiredBit = int64(1) << 62

// UpstreamKey is what makes a replica the same one across tables. Another
// address or protocol is another upstream: its connections are of no use.
type UpstreamKey struct {
	allocation cluster.AllocationID
	node       cluster.NodeID
	address    string
	protocol   cluster.Protocol
}

// Replica is one replica as this router uses it: its load, what is
// held against it and its own connections. It survives table changes for as long as the replica
// is in the table or still has holders.
type Replica struct {
	cluster.Upstream
	ejection
	silence
	backlog  backlog
	standing standing
	stats    atomic.Pointer[Stats] // counts its answers while its app has a canary; nil: nobody does
	host     *Remote               // nil: this one, or one that is not watched
	held     atomic.Int64          // holders, and retiredBit
	pools    pools
	conns    *connPool
	changed  func() // called when what Status says of it changed
	round    uint64 // the last Set.round that listed it; guarded by Set.mu
}

func keyOf(u cluster.Upstream) UpstreamKey {
	return UpstreamKey{u.Allocation, u.Node, u.Address, u.Protocol}
}

// Hold counts a request in. It fails when the replica has left the table, so
// a caller that read an old table must read it again. Count and mark are one
// word: nobody can slip in between the mark and a look at the count.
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

// Release undoes one hold.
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

// retire refuses new holders and closes what is idle; connections that become
// idle later are closed then.
func (u *Replica) retire() {
	u.held.Or(retiredBit)
	u.closeIdle()
}

// closeIdle closes the connections on which nothing is under way.
func (u *Replica) closeIdle() {
	u.pools.closeIdle()
	u.conns.expire(math.MaxInt64)
}

// revive lets a replica that came back into the table be held again.
func (u *Replica) revive() { u.held.And(^retiredBit) }

// heard notes an answer, see silence.
func (u *Replica) heard() {
	if u.silence.heard() {
		u.changed()
	}
}

// Unavailable reports whether u is to be left out at now while there are others.
func (u *Replica) Unavailable(now time.Time) bool {
	return u.mute.Load() || u.ejected(now) || u.host != nil && u.host.out.Load()
}

// asked notes a request that goes to u.
func (u *Replica) asked() {
	u.silence.asked()
	if u.host != nil {
		u.host.ask(time.Now())
	}
}

// Full reports whether u has so many requests that another one would only wait there.
func (u *Replica) Full() bool { return u.backlog.full(u.InFlight()) }

// InFlight is the number of holders.
func (u *Replica) InFlight() int64 { return u.held.Load() &^ retiredBit }

// DialError marks a failure before anything could be sent.
type DialError struct{ err error }

func (e *DialError) Error() string { return "connect: " + e.err.Error() }
func (e *DialError) Unwrap() error { return e.err }

// pools are the HTTP/2 connections to one replica. Each replica has its own, so that one that leaves
// takes its idle connections with it and no others.
type pools struct {
	h2c   *http.Transport // HTTP/2 without TLS
	calls *http.Transport // the same for gRPC, where an answer may begin late
}

func (p pools) closeIdle() {
	p.h2c.CloseIdleConnections()
	p.calls.CloseIdleConnections()
}

func (s *Set) newPools(u cluster.Upstream, host *Remote) pools {
	p := pools{s.newTransport(u, host), s.newTransport(u, host)}
	p.calls.ResponseHeaderTimeout = 0 // a call may wait for its first event: Limits.Idle counts
	return p
}

// newTransport is a pool of HTTP/2 connections to one replica.
func (s *Set) newTransport(u cluster.Upstream, host *Remote) *http.Transport {
	t := &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			c, err := s.connect(ctx, u, host)
			if err != nil {
				return nil, &DialError{err}
			}
			return c, nil
		},
		DisableCompression:     true, // or it would ask for gzip on its own and unpack answers
		MaxIdleConnsPerHost:    1024,
		IdleConnTimeout:        s.config.IdleTimeout,
		ResponseHeaderTimeout:  s.config.FirstByteTimeout,
		MaxResponseHeaderBytes: maxResponseHead,
		Protocols:              new(http.Protocols),
	}
	t.Protocols.SetUnencryptedHTTP2(true)
	return t
}

// connect dials a replica.
func (s *Set) connect(ctx context.Context, u cluster.Upstream, host *Remote) (net.Conn, error) {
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

// DialTCP is the default of Config.Dial.
func DialTCP(ctx context.Context, u cluster.Upstream) (net.Conn, error) {
	var d net.Dialer
	return d.DialContext(ctx, "tcp", u.Address)
}

// Begin records that a request is sent to u. Pass the result to Responded.
func (u *Replica) Begin() Ticket {
	t := u.backlog.enter()
	u.asked()
	return t
}

// Succeeded records that u sent a response, which ends its ejection.
func (u *Replica) Succeeded() {
	u.forgive()
	u.heard()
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
func (u *Replica) Dial() (*Conn, error) { return u.conns.open() }

// H2C returns the transport for HTTP/2 without TLS.
func (u *Replica) H2C() *http.Transport { return u.pools.h2c }

// GRPC is like H2C, but the transport has no limit on the time to the head of a response.
func (u *Replica) GRPC() *http.Transport { return u.pools.calls }

// Stats returns the counters of u's release, or nil if its app has no canary to compare.
func (u *Replica) Stats() *Stats { return u.stats.Load() }

// SetStats sets the result of Stats.
func (u *Replica) SetStats(s *Stats) { u.stats.Store(s) }
