package fleet

import (
	"bytes"
	stdcmp "cmp"
	"fmt"
	"log/slog"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/server/control"
)

// A node may ask with a state that is older than what another node brought: the
// answer must be made from one state, for a new allocation's release is not in
// the older one.
func TestAssignmentsComeFromOneState(t *testing.T) {
	d := (&cluster.State{}).Draft(1)
	d.PutNode(cluster.Node{ID: "n1", Router: true})
	d.PutApp(cluster.App{Name: "blog", Latest: 1})
	older := d.State()
	d = older.Draft(2)
	image := cluster.Image{Repository: "apps/blog", Digest: "sha256:1"}
	d.PutRelease(cluster.Release{App: "blog", Version: 1, Image: image,
		Processes: map[cluster.ProcessType]cluster.Process{"web": {Command: []string{"./server"}, Port: 8080}}})
	d.PutAllocation(cluster.Allocation{ID: "a-1", App: "blog", Type: "web", Slot: 1, Attempt: 1, Release: 1, Node: "n1", Desired: cluster.DesiredRun})
	newer := d.State()

	a := NewAssigner(&control.Plane{})
	if _, _, err := a.DesiredFor(newer, "n2"); err != nil {
		t.Fatal(err)
	}
	all, _, err := a.DesiredFor(older, "n1")
	set, table := all.Assignments, all.Routes
	if err != nil || len(set.Assignments) != 1 {
		t.Fatalf("%+v %v", set, err)
	}
	if one := set.Assignments[0]; one.Image != image || len(one.Process.Command) != 1 || one.Env["PORT"] != "8080" {
		t.Errorf("the replica is to run %+v of image %+v", one.Process, one.Image)
	}
	if set.Index != newer.Index() || table.Index != newer.Index() {
		t.Errorf("the set is of index %d, the table of %d, want %d", set.Index, table.Index, newer.Index())
	}
}

// Whichever states an Assigner has seen, its results equal those of one that has seen only the last state. It wakes
// exactly the nodes whose results changed, and agents of any version rebuild those from its messages.
func TestIncrementalAssignmentsEqualFullOnes(t *testing.T) {
	nodes := []cluster.NodeID{"n1", "n2", "n3", "n4"}
	rapid.Check(t, func(t *rapid.T) {
		st, incremental := &cluster.State{}, NewAssigner(&control.Plane{})
		server := mesh.NewSessionServer(mesh.SessionServerConfig{Logger: slog.New(slog.DiscardHandler)})
		var sessions []*testSession
		for _, id := range nodes {
			sessions = append(sessions, &testSession{node: id, encoder: server.NewEncoder(&mesh.Hello{Node: cluster.Node{FeatureLevel: cluster.LevelRouting}, Deltas: id != "n4"})})
		}
		for range rapid.IntRange(1, 40).Draw(t, "states") {
			for range rapid.IntRange(1, 3).Draw(t, "missed") {
				d := st.Draft(st.Index() + 1)
				writeSomething(t, d, nodes)
				st = d.State()
			}
			routes := incremental.Routes(st).Table()
			if routes.Index = st.Index(); !reflect.DeepEqual(st.Routes(), routes) {
				t.Fatalf("routes (-full +incremental):\n%s", cmp.Diff(st.Routes(), routes))
			}
			full := NewAssigner(&control.Plane{})
			for _, s := range sessions {
				s.check(t, st, incremental, full)
			}
		}
	})
}

// testSession follows the desired state of one node.
type testSession struct {
	node           cluster.NodeID
	changed        <-chan struct{}
	sent, received mesh.Desired
	encoder        *mesh.Encoder
	decoder        mesh.Decoder
}

func (s *testSession) check(t *rapid.T, st *cluster.State, incremental, full *Assigner) {
	first, woken := s.changed == nil, await.Closed(s.changed)
	want, _, err := full.DesiredFor(st, s.node)
	if err != nil {
		t.Fatal(err)
	}
	var got mesh.Desired
	if got, s.changed, err = incremental.DesiredFor(st, s.node); err != nil {
		t.Fatal(err)
	}
	if a, b := withoutIndexes(want), withoutIndexes(got); !reflect.DeepEqual(a, b) {
		t.Fatalf("%s should have (-full +incremental):\n%s", s.node, cmp.Diff(a, b))
	}
	if changed := got != s.sent; !first && woken != changed {
		t.Fatalf("%s: woken %t, changed %t: %+v → %+v", s.node, woken, changed, s.sent, got)
	}
	if got.Routes != nil && awaitedAfter(st, got.Routes.Index) {
		t.Fatalf("routers never acknowledge index %d: the table has index %d", st.Index(), got.Routes.Index)
	}
	if !first && !woken {
		return
	}
	s.sent = got
	if _, err := transfer(s.encoder, &s.decoder, got, &s.received); err != nil {
		t.Fatal(err)
	}
	received := s.received
	if got.Routes == nil { // the node is no router any more
		received.Routes = nil
	}
	// Fields that are never sent must not count.
	a, _ := mesh.Marshal(withoutIndexes(got))
	b, _ := mesh.Marshal(withoutIndexes(received))
	if !bytes.Equal(a, b) || s.received.Assignments.Index != got.Assignments.Index {
		t.Fatalf("%s has (-sent +received):\n%s", s.node, cmp.Diff(withoutIndexes(got), withoutIndexes(received)))
	}
}

// transfer encodes the parts of d that are new to a session, decodes them into received, and returns their size.
func transfer(e *mesh.Encoder, c *mesh.Decoder, d mesh.Desired, received *mesh.Desired) (size int, err error) {
	messages, err := e.Encode(newerThan(d, e.Sent()))
	if err != nil {
		return 0, err
	}
	for _, m := range messages {
		got, err := c.Decode(m)
		if err != nil {
			return 0, err
		}
		size += len(m)
		received.Assignments = stdcmp.Or(got.Assignments, received.Assignments)
		received.Routes, received.Roster = stdcmp.Or(got.Routes, received.Routes), stdcmp.Or(got.Roster, received.Roster)
	}
	return size, nil
}

// withoutIndexes returns the content of d in a form that can be compared.
func withoutIndexes(d mesh.Desired) []any {
	set, roster, table := *d.Assignments, *d.Roster, &cluster.RouteTable{}
	if d.Routes != nil {
		table = d.Routes.Table()
	}
	if len(roster.Members) == 0 {
		roster.Members = nil
	}
	set.Index, roster.Index, table.Index = 0, 0, 0
	return []any{set, roster, table}
}

// awaitedAfter reports whether the scheduler may wait for routers to know something
// newer than index.
func awaitedAfter(st *cluster.State, index uint64) bool {
	for x := range st.Allocations() {
		if x.Type == cluster.ProcessWeb && max(x.ObservedIndex, x.DesiredIndex) > index {
			return true
		}
	}
	return false
}

// writeSomething is any one command.
func writeSomething(t *rapid.T, d *cluster.Draft, nodes []cluster.NodeID) {
	app := cluster.AppName(rapid.SampledFrom([]string{"a", "a-b", "b"}).Draw(t, "app"))
	node := rapid.SampledFrom(nodes).Draw(t, "node")
	n := rapid.IntRange(1, 4).Draw(t, "n")
	known, err := d.State().App(app)
	if err != nil {
		d.PutApp(cluster.App{Name: app, Latest: 1, Current: 1, Formation: map[cluster.ProcessType]int{"web": n}})
		d.PutRelease(cluster.Release{App: app, Version: 1, Processes: map[cluster.ProcessType]cluster.Process{
			"web": {Port: 80, Check: cluster.Check{Kind: cluster.CheckHTTP}},
		}})
		return
	}
	switch rapid.IntRange(0, 16).Draw(t, "what") {
	case 13, 14, 15:
		writeRouting(t, d, *known)
	case 10, 11, 12:
		writeNetwork(t, d, *known)
	case 0:
		x := cluster.Node{ID: node, Router: n > 1, Server: n == 2, Zone: fmt.Sprint(n % 2), State: cluster.NodeUp}
		switch rapid.IntRange(0, 2).Draw(t, "condition") {
		case 1:
			x.State = cluster.NodeDown
		case 2:
			x.Restart = &cluster.PlannedRestart{}
		}
		d.PutNode(x)
	case 1:
		d.RemoveNode(node)
	case 2:
		d.PutApp(cluster.App{Name: app, Latest: 1, Current: cluster.ReleaseVersion(n % 2), Formation: map[cluster.ProcessType]int{"web": n}, Destroying: n == 4})
	case 3:
		d.RemoveApp(app)
	case 4:
		d.PutToken(cluster.Token{ID: "t"})
	case 5:
		d.PutVolume(cluster.Volume{ID: cluster.VolumeID(fmt.Sprintf("v-%d", n)), App: app, Node: node, Destroyed: n%2 == 0})
	case 6:
		d.PutDomain(cluster.Domain{Host: cluster.Hostname(fmt.Sprintf("d%d.example.com", n)), App: app, Port: n / 3 * 9000})
	default:
		writeAllocation(t, d, known, node)
	}
}

// writeRouting changes something that routes depend on, besides replicas.
func writeRouting(t *rapid.T, d *cluster.Draft, app cluster.App) {
	n := rapid.IntRange(1, 2).Draw(t, "variant")
	host := cluster.Hostname(fmt.Sprintf("d%d.example.com", n))
	switch rapid.IntRange(-2, 7).Draw(t, "routing") {
	case -2:
		d.RemoveDomain(string(d.State().Settings().Host("a")) + "/api")
	case -1:
		app.Reviews = &cluster.Reviews{}
		d.PutApp(app)
		d.PutDomain(cluster.Domain{Host: d.State().Settings().Host("a"), Path: "/api", App: app.Name})
	case 0:
		d.PutSettings(cluster.Settings{Domain: host})
	case 1:
		d.RemoveDomain(string(host))
	case 2:
		d.PutCertificate(cluster.Certificate{ID: "c", Names: []cluster.Hostname{host, "*." + host}})
	case 3:
		app.Traffic = &cluster.TrafficRules{User: "guest", PasswordHash: fmt.Sprint(n)}
		d.PutApp(app)
	case 4:
		app.Maintenance = &cluster.Maintenance{Page: fmt.Sprint(n)}
		d.PutApp(app)
	case 5:
		if app.Name != "a" {
			app.Child = &cluster.Child{Parent: "a", Review: "pr-1"}
			d.PutApp(app)
		}
	case 6:
		app.Service, app.Pair = &cluster.Service{Kind: "web"}, &cluster.Pair{}
		d.PutApp(app)
	case 7: // the app becomes private
		app.Current, app.Latest = 2, 2
		d.PutApp(app)
		d.PutRelease(cluster.Release{App: app.Name, Version: 2, Processes: map[cluster.ProcessType]cluster.Process{"main": {}}})
	}
}

func writeAllocation(t *rapid.T, d *cluster.Draft, app *cluster.App, node cluster.NodeID) {
	all := []*cluster.Allocation{}
	for x := range d.State().AllocationsOf(app.Name) {
		all = append(all, x)
	}
	if len(all) == 0 || rapid.Bool().Draw(t, "place") {
		typ := rapid.SampledFrom([]cluster.ProcessType{"web", "worker"}).Draw(t, "type")
		d.PutAllocation(cluster.Allocation{ID: cluster.AllocationID(fmt.Sprintf("a-%d", d.NextSequence())), App: app.Name, Type: typ,
			Slot: 1, Attempt: 1, Release: 1, Node: node, Desired: cluster.DesiredRun, DesiredIndex: d.State().Index()})
		return
	}
	x := *rapid.SampledFrom(all).Draw(t, "allocation")
	switch rapid.IntRange(0, 3).Draw(t, "how") {
	case 0:
		d.RemoveAllocation(&x)
		return
	case 1:
		x.Desired, x.DesiredIndex = cluster.DesiredStop, d.State().Index()
	default:
		o := cluster.Observation{State: rapid.SampledFrom([]cluster.AllocationState{cluster.AllocationHealthy, cluster.AllocationUnhealthy}).Draw(t, "state"), Address: "10.0.0.1:80"}
		x.Observe(o, d.State().Index(), x.CreatedAt)
	}
	d.PutAllocation(x)
}
