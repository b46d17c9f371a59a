package store

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"paas/cluster"
	"paas/store/command"
)

// wires connect the Transports of several servers in memory.
type wires struct {
	mu    sync.Mutex
	ends  map[cluster.NodeID]*Transport
	conns []net.Conn // guarded by mu
}

func (w *wires) Dial(_ context.Context, id cluster.NodeID) (net.Conn, error) {
	ours, theirs := net.Pipe()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.conns = append(w.conns, ours, theirs)
	go w.ends[id].Hand(theirs)
	return ours, nil
}

// cut closes all connections.
func (w *wires) cut() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range w.conns {
		_ = c.Close() // most are closed already
	}
	w.conns = nil
}

// newWiredGroup is newGroup with the Transport that servers have.
func newWiredGroup(t *testing.T, n int) *group {
	t.Helper()
	w := &wires{ends: map[cluster.NodeID]*Transport{}}
	g := &group{t: t}
	g.start(n, func(c Config) raft.Transport {
		c.Transport = NewTransport(c.Node, w)
		w.ends[c.Node] = c.Transport
		return c.transport()
	})
	stop := g.stop
	g.stop = func() { stop(); w.cut() }
	return g
}

// TestAFollowerCatchesUpAfterItRefusedEntries: it could not write them for a while, and
// more were on their way to it.
func TestAFollowerCatchesUpAfterItRefusedEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newWiredGroup(t, 3)
		defer g.stop()
		l := g.leader()
		g.propose(l, bootstrapCommand())
		for n := range 50 {
			var writers sync.WaitGroup
			for i := range 8 {
				writers.Go(func() {
					for k := range 10 {
						if i == 0 && k == 5 {
							g.logs[(l+1)%3].fail(errors.New("no space left on device"))
						}
						g.propose(l, command.PutFile{By: by(n), Key: fmt.Sprintf("file-%d", i), Value: sealed("v")})
					}
				})
			}
			writers.Wait()
			g.logs[(l+1)%3].fail(nil)
			<-time.After(5 * time.Second) // it has everything then
		}
		g.converge()
	})
}

// TestImmediateLeadershipTransfer: the lead comes back to a server that has
// just given it away.
func TestImmediateLeadershipTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newWiredGroup(t, 3)
		defer g.stop()
		g.propose(g.leader(), bootstrapCommand())
		for n := range 1000 {
			s := g.stores[g.leader()]
			var writers sync.WaitGroup
			for range n % 4 {
				writers.Go(func() { _, _ = s.Propose(t.Context(), command.PutFile{By: by(n), Key: "a", Value: sealed("v")}) }) // it may lose the lead
			}
			_ = s.Step(t.Context()) // the next round does it
			writers.Wait()
		}
		g.converge()
	})
}
