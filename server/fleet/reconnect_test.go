package fleet

import (
	"context"
	"sync"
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

// In each case node 0 dies at the time of the fault, and silent reports which other nodes send no heartbeat at a time
// after it.
func TestOnlyDeadNodesAreDeclaredDown(t *testing.T) {
	const nodes, step, pause = 500, 250 * time.Millisecond, 500 * reconnectPerNode
	returnWithin := func(count int, d time.Duration) func(int, time.Duration) bool {
		return func(i int, at time.Duration) bool {
			return i < count && at < 3*time.Second+d*time.Duration(i)/time.Duration(count)
		}
	}
	for name, c := range map[string]struct {
		after  time.Duration // from the start of the term to the fault
		silent func(node int, at time.Duration) bool
		dead   int
		within time.Duration
	}{
		"election":   {0, returnWithin(nodes, 20*time.Second), 1, 24*time.Second + pause},
		"lost relay": {2 * pause, returnWithin(nodes/3, 20*time.Second), 1, 24*time.Second + pause},
		"a few lost nodes": {2 * pause, func(i int, _ time.Duration) bool { return i < massDisconnect-1 },
			massDisconnect - 1, mesh.NodeLease},
		"lost zone": {2 * pause, func(i int, _ time.Duration) bool { return i < nodes/3 },
			nodes / 3, mesh.NodeLease + pause},
		"lost zone, found in 2 checks": {2*pause + 1500*time.Millisecond, func(i int, at time.Duration) bool {
			return i < nodes/6 || i < nodes/3 && at >= 2*time.Second
		}, nodes / 3, 2*time.Second + mesh.NodeLease + pause},
		"flapping zone": {2 * pause, func(i int, at time.Duration) bool { return i < nodes/3 && at%(5*time.Second) >= time.Second },
			1, mesh.NodeLease + maxReconnectWait},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := planeWithNodes(t, nodes)
				f, began := New(p, Config{}), time.Now()
				controltest.Run(t, control.Loop{Name: "leases", Run: f.watchLeases})
				for at := -c.after; at <= c.within+step; at += step {
					for i := range nodes {
						due := (int((at+c.after)/step)+i)%int(mesh.HeartbeatInterval/step) == 0
						if due && (at < 0 || i > 0 && !c.silent(i, at)) {
							f.NodeAlive(scale.NodeID(i), mesh.Heartbeat{})
						}
					}
					time.Sleep(step)
				}
				for i := range nodes {
					n, err := p.Store.State().Node(scale.NodeID(i))
					if err != nil {
						t.Fatal(err)
					}
					if got, want := n.StateAt.After(began), i < c.dead; got != want {
						t.Fatalf("node %d declared down: %t, want %t", i, got, want)
					}
				}
			})
		})
	}
}

// The leader pauses for a minute. Node 0 dies meanwhile, and the others take most of a lease to reconnect.
func TestLeasesRestartAfterALongPause(t *testing.T) {
	for _, nodes := range []int{3, 200} {
		synctest.Test(t, func(t *testing.T) {
			f, began := New(planeWithNodes(t, nodes), Config{}), time.Now()
			pausedAt, resumed := began.Add(time.Second), began.Add(time.Minute)
			lastResume := func() time.Time {
				if time.Now().Before(pausedAt) {
					return time.Time{}
				}
				time.Sleep(time.Until(resumed))
				return resumed
			}
			controltest.Run(t, control.Loop{Name: "leases", Run: func(ctx context.Context) error {
				f.expireLeases(ctx, lastResume)
				return nil
			}})
			for i := range nodes {
				f.NodeAlive(scale.NodeID(i), mesh.Heartbeat{})
			}
			time.Sleep(time.Until(resumed) + mesh.NodeLease - time.Second)
			for range 3 {
				for i := 1; i < nodes; i++ {
					f.NodeAlive(scale.NodeID(i), mesh.Heartbeat{})
				}
				time.Sleep(mesh.HeartbeatInterval)
			}
			for n := range f.Store.State().Nodes() {
				if got, want := n.StateAt.After(began), n.ID == scale.NodeID(0); got != want {
					t.Fatalf("%d nodes: %s declared down: %t, want %t", nodes, n.Name, got, want)
				}
			}
		})
	}
}

// planeWithNodes returns the Plane of a leader whose nodes are all up.
func planeWithNodes(t *testing.T, nodes int) *control.Plane {
	p := controltest.New(t)
	var joins sync.WaitGroup // concurrent proposals share disk writes
	for i := range nodes {
		joins.Go(func() {
			controltest.Propose(t, p, command.RegisterNode{By: control.Platform(), Node: scale.Node(i)},
				command.SetNodeState{By: control.Platform(), ID: scale.NodeID(i), State: cluster.NodeUp})
		})
	}
	joins.Wait()
	return p
}
