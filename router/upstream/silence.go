package upstream

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/router/socket"
)

// silence is what a router knows of a replica that takes requests and answers
// nothing: a stopped process whose kernel still accepts connections, a deadlock,
// workers that are all stuck. An endpoint that is slow is none of that, and only
// the replica knows which it is; so after Config.SilenceTimeout without any answer it is
// asked, and left out only if that stays unanswered, too. The zero silence is
// nothing.
type silence struct {
	since   atomic.Int64 // Unix nanoseconds of the first request after the last answer; 0: none waits
	mute    atomic.Bool  // it leaves pings unanswered: out until it answers anything
	pinging atomic.Bool
	timeout atomic.Int64 // see SetTimeout
}

// SetTimeout sets the time that the replica's app allows for a response. It is not pinged earlier, because a server with
// a single worker responds to nothing meanwhile.
func (u *Replica) SetTimeout(d time.Duration) { u.timeout.Store(int64(d)) }

// asked is called when a request goes to the replica.
func (s *silence) asked() {
	if s.since.Load() == 0 {
		s.since.CompareAndSwap(0, time.Now().UnixNano())
	}
}

// heard is called when it answers, no matter what or to whom. It reports whether
// the replica was mute until now.
func (s *silence) heard() bool {
	s.since.Store(0)
	return s.mute.Load() && s.mute.CompareAndSwap(true, false)
}

// silent is since when a mute replica owes an answer.
func (s *silence) silent(now time.Time) (since time.Time, mute bool) {
	if !s.mute.Load() {
		return time.Time{}, false
	}
	if at := s.since.Load(); at != 0 {
		now = time.Unix(0, at)
	}
	return now.UTC(), true
}

// suspicious reports whether the replica should be pinged at now.
func (s *silence) suspicious(now time.Time, after time.Duration) bool {
	since := s.since.Load()
	return s.mute.Load() || since != 0 && now.UnixNano()-since >= max(int64(after), s.timeout.Load())
}

// listen pings replicas that have fallen silent until ctx ends, and tells what is well
// again.
func (s *Set) listen(ctx context.Context) error {
	var pings sync.WaitGroup
	defer pings.Wait()
	s.setAwaitLate(func(c *Conn) { pings.Go(func() { c.awaitLateResponse(ctx) }) })
	defer s.setAwaitLate(nil)
	for {
		select {
		case now := <-wait.Tick(s.config.SilenceTimeout / 2):
			s.tellReturns(now)
			for _, u := range s.suspects(now) {
				pings.Go(func() {
					defer u.pinging.Store(false)
					if u.owes(now) && !u.mute.Load() {
						s.probe(ctx, u, &pings)
					} else {
						s.ping(ctx, u, &pings)
					}
					u.judgeHang(time.Now())
				})
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// suspects returns the replicas that have to be pinged, each for one ping.
func (s *Set) suspects(now time.Time) (out []*Replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, u := range s.upstreams {
		if u.host != nil && u.host.out.Load() {
			continue // nothing there answers
		}
		suspicious := u.suspicious(now, s.config.SilenceTimeout) || u.owes(now)
		if u.held.Load()&retiredBit == 0 && suspicious && u.pinging.CompareAndSwap(false, true) {
			out = append(out, u)
		}
	}
	return out
}

// ping sends "OPTIONS *" to u, which RFC 9110, 9.3.7, defines as a request that does nothing. Many HTTP servers respond to
// it themselves, and do not call the app. So any response ends the silence, even an error, but does not show that the app
// works; see hang.owedSince.
//
// An unanswered ping stays open, and the next one is sent only after pingInterval. More would lengthen the queue of a busy
// worker.
func (s *Set) ping(ctx context.Context, u *Replica, open *sync.WaitGroup) {
	since := u.since.Load()
	if !s.awaitPing(ctx, u, u.nextPing(time.Now()), s.config.SilenceTimeout, open) && u.since.Load() == since {
		s.ejectSilent(u)
	}
}

// awaitPing sends a ping unless target is "", and waits for up to d. It returns false if that time has passed.
func (s *Set) awaitPing(ctx context.Context, u *Replica, target string, d time.Duration, open *sync.WaitGroup) bool {
	ended := make(chan struct{})
	if target != "" {
		u.openPings.Add(1)
		open.Go(func() {
			defer u.openPings.Add(-1)
			ctx, cancel := u.whileListed(ctx)
			defer cancel()
			switch err := s.pingOnce(ctx, u, target); {
			case ctx.Err() != nil || timedOut(err):
				return
			case err == nil && target == "*":
				u.owedSince.CompareAndSwap(0, u.since.Load())
				u.endSilence()
			default:
				u.markAlive() // refused or broken is an answer: it counts elsewhere
			}
			close(ended)
		})
	}
	select {
	case <-ended:
	case <-ctx.Done():
	case <-time.After(d):
		return false
	}
	return true
}

func (s *Set) ejectSilent(u *Replica) {
	switch {
	case u.host != nil && u.host.out.Load(): // the host was lost during the ping, which says nothing about the replica
	case !u.mute.Swap(true):
		s.noteSilent(u)
		u.changed()
		s.ejections.Add(1)
		if u.standing.failed(time.Now()) {
			s.log.Warn("replica ejected: it accepts requests but does not respond", "alloc", u.Allocation, "node", u.Node, "waiting", u.InFlight())
		}
	default:
		u.standing.failed(time.Now())
	}
}

func (s *Set) pingOnce(ctx context.Context, u *Replica, target string) error {
	method := http.MethodGet
	if target == "*" {
		method = http.MethodOptions
	}
	if u.Protocol == cluster.ProtocolH2C {
		req := &http.Request{Method: method, URL: &url.URL{Scheme: "http", Host: "replica", Opaque: target}, Host: u.Address,
			Header: http.Header{"User-Agent": {"paas-router/1"}}}
		resp, err := u.h2c.RoundTrip(req.WithContext(ctx))
		if err == nil {
			_ = resp.Body.Close()
		}
		return err
	}
	conn, err := s.connect(ctx, u.Upstream, u.host)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // nothing more is wanted of it
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(socket.PastDeadline()) })
	defer stop()
	if _, err := fmt.Fprintf(conn, "%s %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: paas-router/1\r\nConnection: close\r\n\r\n",
		method, target, u.Address); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	return err
}
