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
				for f.NodeAlive(n.ID, mesh.Heartbeat{}); time.Since(began) < running; f.NodeAlive(n.ID, mesh.Heartbeat{}) {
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
