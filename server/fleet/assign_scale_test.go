package fleet

import (
	"log/slog"
	"testing"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/scale"
	"paas/server/control"
)

// benchLeader is an Assigner with a session for each node.
type benchLeader struct {
	*Assigner
	b        *testing.B
	encoders []*mesh.Encoder
	changed  []<-chan struct{}
}

func newBenchLeader(b *testing.B, st *cluster.State) *benchLeader {
	l := &benchLeader{Assigner: NewAssigner(&control.Plane{}), b: b, changed: make([]<-chan struct{}, st.NodeCount())}
	server := mesh.NewSessionServer(mesh.SessionServerConfig{Logger: slog.New(slog.DiscardHandler)})
	for range st.NodeCount() {
		l.encoders = append(l.encoders, server.NewEncoder(&mesh.Hello{Deltas: true}))
	}
	l.push(st)
	return l
}

// push encodes the messages for all nodes that st wakes, and returns how many get one, and their total size.
func (l *benchLeader) push(st *cluster.State) (nodes, size int) {
	l.Routes(st)
	for i, encoder := range l.encoders {
		if l.changed[i] != nil && !await.Closed(l.changed[i]) {
			continue
		}
		all, changed, err := l.DesiredFor(st, scale.NodeID(i))
		if err != nil {
			l.b.Fatal(err)
		}
		messages, err := encoder.Encode(newerThan(all, encoder.Sent()))
		if err != nil {
			l.b.Fatal(err)
		}
		for _, m := range messages {
			size += len(m)
		}
		l.changed[i], nodes = changed, nodes+min(1, len(messages))
	}
	return nodes, size
}

// measure reports the cost of pushing the states that next returns.
func (l *benchLeader) measure(next func() *cluster.State) {
	var st *cluster.State
	var nodes, size int
	scale.MeasureAfter(l.b, func() { st = next() }, func() { nodes, size = l.push(st) })
	l.b.ReportMetric(float64(nodes), "nodes/op")
	l.b.ReportMetric(float64(size)/1e3/float64(max(1, nodes)), "KB/node")
}

// BenchmarkScalePushReplica measures the leader's work to tell all routers that one replica has changed.
func BenchmarkScalePushReplica(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		st := scale.InUse(size)
		newBenchLeader(b, st).measure(func() *cluster.State {
			st, _ = scale.ChangeReplica(st, size)
			return st
		})
	})
}

// BenchmarkScalePushLinkedReplica moves a replica of an app with 100 callers. Those run on 1,000 nodes.
func BenchmarkScalePushLinkedReplica(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		target := scale.AppName(1)
		st := scale.Change(scale.Settled(size), func(d *cluster.Draft) {
			const nodes = 1000
			perRound, rounds := nodes/scale.ReplicasPerApp, int(size)/scale.ReplicasPerApp
			for i := range 100 {
				app := *d.State().LookupApp(scale.AppName((1+i/perRound)*rounds + i%perRound))
				app.Links = []cluster.Link{{To: target, Host: target.PrivateHost(), Variable: "TARGET_URL", Number: 1}}
				d.PutApp(app)
			}
		})
		newBenchLeader(b, st).measure(func() *cluster.State {
			found, _ := st.Allocation(scale.AllocationID(scale.ReplicasPerApp))
			moved := *found
			moved.Node = scale.NodeID(500 + int(st.Index())%2)
			st = scale.Change(st, func(d *cluster.Draft) { d.PutAllocation(moved) })
			return st
		})
	})
}

// BenchmarkScalePushNodeState measures the Assigner when a node goes down or comes back.
func BenchmarkScalePushNodeState(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		st := scale.InUse(size)
		newBenchLeader(b, st).measure(func() *cluster.State {
			n := scale.Node(int(size) - 1)
			n.State = []cluster.NodeState{cluster.NodeUp, cluster.NodeDown}[st.Index()%2]
			st = scale.Change(st, func(d *cluster.Draft) { d.PutNode(n) })
			return st
		})
	})
}
