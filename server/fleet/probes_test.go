package fleet

import (
	"context"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/testutil/scale"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestNodeWhoseHostIsGoneIsDownSooner(t *testing.T) {
	const running = 3 * time.Second // until the last heartbeat
	for name, c := range map[string]struct {
		silent func(since time.Duration) bool // for a connection at that time
		want   time.Duration
	}{
		"power loss":        {func(d time.Duration) bool { return d > running }, probeAfter + probeTime},
		"paas was killed":   {func(time.Duration) bool { return false }, mesh.NodeLease},
		"behind a firewall": {func(time.Duration) bool { return true }, mesh.NodeLease},
		"a lost packet":     {func(d time.Duration) bool { return d == running+probeAfter }, mesh.NodeLease},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, n := controltest.New(t), scale.Node(0)
				n.Server = false
				controltest.Propose(t, p, command.RegisterNode{By: control.Platform(), Node: n})
				began := time.Now()
				f := New(p, Config{Peers: &control.Peering{}, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
					if c.silent(time.Since(began)) {
						<-ctx.Done()
						return nil, ctx.Err()
					}
					return nil, syscall.ECONNREFUSED
				}})
				controltest.Run(t, control.Loop{Name: "leases", Run: f.watchLeases})
				f.NodeAlive(n.ID, mesh.Heartbeat{})
				for ; time.Since(began) < running; f.NodeAlive(n.ID, mesh.Heartbeat{}) {
					time.Sleep(mesh.HeartbeatInterval)
				}
				time.Sleep(2 * mesh.NodeLease)
				got, _ := p.Store.State().Node(n.ID)
				if took := got.StateAt.Sub(began) - running; got.State != cluster.NodeDown || (took-c.want).Abs() > 50*time.Millisecond {
					t.Errorf("it is %s after %s, want %s", got.State, took, c.want)
				}
			})
		})
	}
}

func TestANodeIsGoneOnlyIfAMajorityCannotReachIt(t *testing.T) {
	after := func(d time.Duration, reached bool) vote {
		return func(ctx context.Context) (bool, error) { return reached, wait.Sleep(ctx, d) }
	}
	reaches, misses, silent := after(time.Millisecond, true), after(probeTime, false), after(time.Hour, false)
	for name, c := range map[string]struct {
		servers int
		votes   []vote
		gone    bool
		took    time.Duration
	}{
		"an only server":                {1, []vote{misses}, true, probeTime},
		"one of three servers is lost":  {3, []vote{misses, misses}, true, probeTime},
		"a zone with a server is lost":  {3, []vote{misses, silent, misses}, true, probeTime},
		"only the leader is cut off":    {3, []vote{misses, silent, silent}, false, voteTime},
		"a minority still reaches it":   {5, []vote{misses, misses, misses, misses, reaches}, false, time.Millisecond},
		"one of two servers is missing": {2, []vote{misses}, false, voteTime},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			if gone := votedGone(t.Context(), cluster.Majority(c.servers), c.votes); gone != c.gone || time.Since(began) != c.took {
				t.Errorf("%s: gone is %t after %s, want %t after %s", name, gone, time.Since(began), c.gone, c.took)
			}
		})
	}
}
