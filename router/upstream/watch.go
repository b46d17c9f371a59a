package upstream

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

// A host that lost its power says nothing, and neither TCP nor a request's own
// deadline notices within half a minute. So hosts to which requests go are asked for
// a sign of life all the time, on a connection of its own. The price is two packets
// and some 50 µs of this process's time, four times a second per host.
const (
	watchEvery = 250 * time.Millisecond
	// doubtAfter is how long a host may owe an answer until its replicas are left out.
	// Its connections go on: it may only be slow.
	doubtAfter = 750 * time.Millisecond
	// lostAfter is how long until its connections are cut, and what was asked on them
	// is asked elsewhere if that is safe.
	lostAfter = 1750 * time.Millisecond
	// watchSlack is how late a timer may come. One that comes later tells that this
	// process got no processor, and nothing of the host.
	watchSlack = 200 * time.Millisecond
	// watchIdle is how long a host that gets no request is still watched.
	watchIdle = 10 * time.Second
	// watchRetry is how long a host that cannot be reached is left alone.
	watchRetry = 500 * time.Millisecond
)

// follow watches hosts, from their first request on, until ctx ends.
func (s *Set) follow(ctx context.Context) error {
	var hosts sync.WaitGroup
	defer hosts.Wait()
	for {
		select {
		case n := <-s.watches:
			hosts.Go(func() {
				defer n.watched.Store(false)
				s.watchHost(ctx, n)
			})
		case <-ctx.Done():
			return nil
		}
	}
}

// startWatch asks follow to watch a host. If it is not there, the next request asks again.
func (s *Set) startWatch(n *remote) {
	select {
	case s.watches <- n:
	default:
		n.watched.Store(false)
	}
}

// watchHost keeps asking a host for signs of life while it is of interest.
func (s *Set) watchHost(ctx context.Context, n *remote) {
	for ctx.Err() == nil && n.wanted(time.Now()) {
		err := s.converse(ctx, n)
		if err == nil || ctx.Err() != nil {
			return
		}
		s.doubt(n, err)
		if !s.deaf(n) {
			n.cut()
		}
		_ = wait.Sleep(ctx, watchRetry)
	}
}

// converse asks on one connection, until an answer does not come in time or nobody is
// interested any more.
func (s *Set) converse(ctx context.Context, n *remote) error {
	dialing, cancel := context.WithTimeout(ctx, s.config.RemoteConnectTimeout)
	defer cancel()
	var armed atomic.Int64
	armed.Store(time.Now().UnixNano())
	doubts := time.AfterFunc(doubtAfter, func() {
		if time.Now().UnixNano()-armed.Load() < int64(doubtAfter+watchSlack) {
			s.doubt(n, errHostDoubt)
		}
	})
	defer doubts.Stop()
	conn, err := s.config.Probe(dialing, n.node)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()                                              // nothing more is wanted of it
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // long past
	defer stop()
	for ctx.Err() == nil && n.wanted(time.Now()) {
		armed.Store(time.Now().UnixNano())
		doubts.Reset(doubtAfter)
		if err := askForLife(conn); err != nil {
			return err
		}
		doubts.Stop()
		s.trust(n)
		_ = wait.Sleep(ctx, watchEvery)
	}
	return nil
}

// askForLife sends a byte and waits for it to come back.
func askForLife(conn net.Conn) error {
	began := time.Now()
	_ = conn.SetDeadline(began.Add(lostAfter)) // fails only on a dead connection
	var one [1]byte
	if _, err := conn.Write(one[:]); err != nil {
		return err
	}
	_, err := conn.Read(one[:])
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() && time.Since(began) > lostAfter+watchSlack {
		_ = conn.SetDeadline(time.Now().Add(doubtAfter)) // the answer may lie there: nobody looked
		_, err = conn.Read(one[:])
	}
	return err
}

// deaf reports whether all other hosts are out as well. Then it is this one that
// hears nobody, and cutting what it has would only make it worse: requests go where
// they went, as if nobody were out.
func (s *Set) deaf(n *remote) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	others := 0
	for _, o := range s.remotes {
		if o == n || !o.watched.Load() {
			continue
		}
		if !o.out.Load() {
			return false
		}
		others++
	}
	return others > 0
}

// doubt leaves a host's replicas out until it answers.
func (s *Set) doubt(n *remote, err error) {
	if n.standing.failed(time.Now()) {
		s.log.Warn("node ejected: it is not responding", "node", string(n.node), "err", err)
	}
	if n.out.Swap(true) {
		return
	}
	s.ejections.Add(1)
	n.giveUp()
	for _, u := range s.upstreamsOn(n) {
		u.closeIdle() // each would cost a request
	}
}

// trust lets a host that answers take requests again.
func (s *Set) trust(n *remote) {
	n.lost.Store(false)
	if !n.out.Swap(false) {
		return
	}
	for _, u := range s.upstreamsOn(n) {
		u.forgive()
	}
}

// Restarted lets a node take requests at once after its planned restart. Its watch may have failed during the restart,
// and would try again only after watchRetry.
func (s *Set) Restarted(id cluster.NodeID) {
	s.mu.Lock()
	n := s.remotes[id]
	s.mu.Unlock()
	if n != nil {
		s.trust(n)
	}
}

func (s *Set) upstreamsOn(n *remote) (out []*Replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, u := range s.upstreams {
		if u.host == n {
			out = append(out, u)
		}
	}
	return out
}

// remoteLocked returns the state kept for the host of a replica, new if there is none;
// nil for this host, and if other hosts are not watched.
func (s *Set) remoteLocked(id cluster.NodeID) *remote {
	if id == s.config.Node || s.config.Probe == nil {
		return nil
	}
	n := s.remotes[id]
	if n == nil {
		n = &remote{node: id, start: s.startWatch, conns: map[*remoteConn]struct{}{}, dials: map[*remoteConn]context.CancelFunc{}}
		n.listed.Store(true)
		s.remotes[id] = n
	}
	n.replicas++
	return n
}

// releaseRemoteLocked undoes one remoteLocked, and drops a host without replicas. n may be nil.
func (s *Set) releaseRemoteLocked(n *remote) {
	if n == nil {
		return
	}
	if n.replicas--; n.replicas == 0 {
		n.listed.Store(false)
		delete(s.remotes, n.node)
	}
}

// blameHost doubts the host of a replica that could not be reached, if the error is
// its host's. A connection that took too long proves nothing: one packet in a
// hundred gets lost. The watch finds out.
func (s *Set) blameHost(up *Replica, err error) {
	var host *HostError
	var timeout net.Error
	slow := errors.As(err, &timeout) && timeout.Timeout() || errors.Is(err, context.DeadlineExceeded)
	if up.host != nil && errors.As(err, &host) && !slow && !errors.Is(err, context.Canceled) {
		s.doubt(up.host, err)
	}
}
