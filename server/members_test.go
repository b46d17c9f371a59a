package server_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
)

// otherPeers are peers of h that nobody else knows: a book of their own says where.
func otherPeers(h *servertest.Host, members ...cluster.Member) *control.Peering {
	h.T.Helper()
	log := slog.New(slog.DiscardHandler)
	b, err := control.OpenAddressBook(filepath.Join(h.T.TempDir(), "roster"), h.Server.Self, log)
	if err != nil {
		h.T.Fatal(err)
	}
	b.Update(&cluster.Roster{Members: members})
	return control.NewPeering(b, &mesh.Dialer{Connect: servertest.Dial, Node: h.Server.Node, Addresses: b.Addresses}, nil, log)
}

// silentServers are n servers that take connections and say nothing, until whoever
// called hangs up. all has room for n, and hears of each call; left counts who hung up.
func silentServers(t *testing.T, n int) (members []cluster.Member, all chan struct{}, left *atomic.Int64) {
	t.Helper()
	all, left = make(chan struct{}, n), &atomic.Int64{}
	for i := range n {
		l, err := servertest.ListenInMemory(fmt.Sprintf("192.0.2.%d:7443", i+1))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		members = append(members, cluster.Member{ID: cluster.NodeID("000000000000000" + string(rune('1'+i))), Address: l.Addr().String(), Server: true})
		go func() {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			defer conn.Close()
			all <- struct{}{}
			_, _ = io.Copy(io.Discard, conn) // until the other side hangs up
			left.Add(1)
		}()
	}
	return members, all, left
}

// TestSilentServersAreAskedTogether: one that does not answer does not keep the others
// from their place in the group.
func TestSilentServersAreAskedTogether(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		list, called, left := silentServers(t, 3)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		done := make(chan int, 1)
		go func() {
			done <- len(h.Server.Positions(ctx, otherPeers(h, list...), list))
		}()
		for range list {
			select {
			case <-called:
			case <-done:
				t.Fatal("the look ended before all were asked")
			}
		}
		if n := left.Load(); n != 0 {
			t.Errorf("%d silent servers were given up before all were asked", n)
		}
		cancel()
		if n := <-done; n != 0 {
			t.Errorf("%d silent servers answered", n)
		}
		h.Await("nobody calls any more", func() bool { return left.Load() == int64(len(list)) })
	})
}
