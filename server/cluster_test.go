//go:build slow

package server_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/atomicfile"
	"paas/server"
	"paas/server/servertest"
)

// TestAnyServerTakesChanges asks followers, and goes on when the leader is gone.
func TestAnyServerTakesChanges(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		g := servertest.NewGroup(t, 3)
		first, others := g.Leader()
		for i, at := range others {
			name := cluster.AppName(fmt.Sprintf("app-%d", i))
			if _, err := g[at].Client.CreateApp(t.Context(), api.CreateApp{Name: name}); err != nil {
				t.Fatalf("through a follower: %v", err)
			}
			if list, err := g[first].Client.Apps(t.Context()); err != nil || len(list) != i+1 {
				t.Fatalf("the leader has %v, %v", list, err)
			}
		}
		g[first].Stop()
		if _, err := g[others[0]].Client.CreateApp(t.Context(), api.CreateApp{Name: "later"}); err != nil {
			t.Fatalf("after the leader stopped: %v", err)
		}
		next, _ := g.Leader()
		g.Await("the agents of the servers that are left", func() bool {
			nodes, err := g[next].Client.Nodes(t.Context())
			up := 0
			for _, n := range nodes {
				if n.State == cluster.NodeUp {
					up++
				}
			}
			return err == nil && up == 2
		})
	})
}

// TestRecoverFromALostMajority makes the only server that is left the only one.
func TestRecoverFromALostMajority(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroup(t, 3)
	g[0].CreateApp("blog")
	at, others := g.Leader()
	left, lost := g[others[0]], []*servertest.Host{g[at], g[others[1]]}
	left.Await("the follower has it", func() bool { _, err := left.Server.Store.State().App("blog"); return err == nil })
	lost[0].Stop()
	if err := server.CheckLost(t.Context(), left.Dir); cluster.KindOf(err) != cluster.KindConflict {
		t.Errorf("one of three is off: %v", err)
	}
	lost[1].Stop()
	if err := server.CheckLost(t.Context(), left.Dir); err != nil {
		t.Errorf("two of three are off: %v", err)
	}
	sees(left, map[string]cluster.NodeState{left.Name: cluster.NodeUp, lost[0].Name: cluster.NodeUnknown, lost[1].Name: cluster.NodeUnknown})
	hearsNobody(left)
	left.Stop()
	removed, err := server.Recover(left.Dir, slog.New(slog.DiscardHandler))
	if err != nil || len(removed) != 2 {
		t.Fatalf("%v, %v", removed, err)
	}
	left.Start()
	if list, err := left.Client.Apps(t.Context()); err != nil || len(list) != 1 {
		t.Fatalf("%v, %v", list, err)
	}
	st, err := left.Client.Status(t.Context())
	if err != nil || len(st.Members) != 1 || !st.Members[0].Voter || !st.Members[0].Leader {
		t.Errorf("%+v, %v", st, err)
	}
	for _, h := range lost {
		if id := h.Server.Self; !left.Server.Store.State().Roster().Refuses(id) {
			t.Errorf("%s is not refused", id)
		}
	}
	if _, err := server.Recover(left.Dir, slog.New(slog.DiscardHandler)); err == nil {
		t.Error("recovers a server that runs")
	}
}

// sees waits until h, asked alone, knows no leader and this of the servers.
func sees(h *servertest.Host, want map[string]cluster.NodeState) {
	h.T.Helper()
	h.Await("it sees no leader, and nobody but itself", func() bool {
		st, err := h.Client.StatusOf(h.T.Context(), h.Server.Addr().String())
		if err != nil || st.Leader != "" {
			return false
		}
		got := map[string]cluster.NodeState{}
		for _, m := range st.Members {
			got[m.Name] = m.State
		}
		return maps.Equal(got, want)
	})
}

// hearsNobody: what was known of others while somebody led is not told as if it were so
// still, and who takes old news waits briefly for a leader.
func hearsNobody(h *servertest.Host) {
	h.T.Helper()
	var why error
	c := h.NewClient(api.ClientConfig{Token: cluster.Redacted(h.Token), LastKnown: func(err error) { why = err }})
	defer c.Close()
	nodes, err := c.Nodes(h.T.Context())
	if err != nil || len(nodes) != 3 || why == nil || !strings.Contains(why.Error(), "waited 3s") {
		h.T.Fatalf("%d nodes, %v; %v", len(nodes), err, why)
	}
	for _, n := range nodes {
		if up := n.State == cluster.NodeUp; up != (n.Name == h.Name) {
			h.T.Errorf("with no leader it says that %s is %s", n.Name, n.State)
		}
	}
}

// TestRecoveryThatDidNotHappenRemovesNobody: a host that died between the mark and
// the recovery itself comes back to the others.
func TestRecoveryThatDidNotHappenRemovesNobody(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		g := servertest.NewGroup(t, 3)
		first, others := g.Leader()
		for _, i := range others {
			if err := atomicfile.Write(server.PathsOf(g[i].Dir).Recovered, nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		g[first].Stop()
		next, _ := g.Leader()
		if _, err := os.Stat(server.PathsOf(g[next].Dir).Recovered); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the mark is still there: %v", err)
		}
		if nodes, err := g[next].Client.Nodes(t.Context()); err != nil || len(nodes) != 3 {
			t.Errorf("%d nodes, %v", len(nodes), err)
		}
	})
}

// TestARemovedServerEnds: it would ask for votes for ever. Who is led is not removed,
// whatever somebody says.
func TestARemovedServerEnds(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		g := servertest.NewGroup(t, 3)
		first, _ := g.Leader()
		gone := g[(first+1)%3]
		other := g[(first+2)%3]
		hasty, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		if other.Server.LedByNobody(hasty) {
			t.Error("a server that is led takes itself for removed")
		}
		if _, err := g[first].Client.RemoveNode(t.Context(), string(gone.Server.Self), api.RemoveNode{Force: true}); err != nil {
			t.Fatal(err)
		}
		g.Await("it misses its leader", func() bool { id, _ := gone.Server.Store.FollowLeader(); return id == "" })
		gone.Server.Dismiss()
		if err := gone.Ends(); !errors.Is(err, server.ErrRemoved) {
			t.Errorf("it ended with %v", err)
		}
	})
}
