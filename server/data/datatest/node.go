package datatest

import (
	"context"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
)

// Node plays an agent. Its replicas are healthy immediately, and the content of each of its volumes is one string. It is safe
// for concurrent use, except for Connect and Disconnect.
type Node struct {
	ID   cluster.NodeID
	Name string
	// Level is the feature level that Connect reports.
	Level int

	cluster    *Cluster
	wake       chan struct{} // capacity 1
	disconnect func()

	mu      sync.Mutex
	session <-chan struct{} // closed when the session ends, and nil without one; guarded by mu, as is the rest
	faults  Faults
	report  mesh.VolumeReport
	content map[cluster.VolumeID]string
}

// Faults are the faults of a Node. The zero value has none.
type Faults struct {
	// NoStart keeps new replicas from becoming healthy, and NoStop keeps replicas from stopping.
	NoStart, NoStop bool
	// SlowFirstPass keeps the first pass of a move from ending.
	SlowFirstPass bool
	// SlowWrites keeps a write into a volume from ending, and Full lets it fail.
	SlowWrites, Full bool
	// Pace is the time that a read takes for each 32 KiB.
	Pace time.Duration
}

func newNode(c *Cluster, id cluster.NodeID, name string) *Node {
	n := &Node{ID: id, Name: name, Level: cluster.FeatureLevel, cluster: c, wake: make(chan struct{}, 1),
		content: map[cluster.VolumeID]string{}}
	n.Connect()
	c.T.Cleanup(n.Disconnect)
	return n
}

// Connect begins a session, and waits until the node is up.
func (n *Node) Connect() {
	c := n.cluster
	_, err := c.Fleet.NodeJoined(c.T.Context(), mesh.Hello{Node: cluster.Node{ID: n.ID, Name: n.Name, Zone: n.Name, Apps: true,
		FeatureLevel: n.Level, Arch: "amd64", MemoryBytes: 1 << 30, CPUMilli: 4000}})
	c.Must(err)
	ctx, cancel := context.WithCancel(context.Background())
	n.locked(func() { n.session = ctx.Done() })
	var running sync.WaitGroup
	running.Go(func() { n.run(ctx) })
	n.disconnect = func() {
		n.locked(func() { n.session = nil })
		cancel()
		running.Wait()
	}
	c.Await("node "+n.Name+" is up", func(st *cluster.State) bool { return !st.NodeLost(n.ID) })
	synctest.Wait()
}

// Disconnect ends the session and its calls. The replicas and the volumes stay.
func (n *Node) Disconnect() { n.disconnect() }

// SetFaults replaces the faults.
func (n *Node) SetFaults(f Faults) {
	n.locked(func() { n.faults = f })
	wait.Notify(n.wake)
}

// Report edits the node's volumes and offers, and waits until the leader has acted on that.
func (n *Node) Report(edit func(*mesh.VolumeReport)) {
	n.locked(func() { edit(&n.report) })
	Pass(3 * time.Second)
}

// Offer makes dir the node's only offer.
func (n *Node) Offer(dir string) {
	n.Report(func(r *mesh.VolumeReport) { r.Offers = []cluster.OfferStatus{{Path: dir}} })
}

// Read returns the content of a volume.
func (n *Node) Read(id cluster.VolumeID) (content string) {
	n.locked(func() { content = n.content[id] })
	return content
}

// Write replaces the content of a volume.
func (n *Node) Write(id cluster.VolumeID, content string) {
	n.locked(func() { n.content[id] = content })
}

func (n *Node) locked(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

func (n *Node) currentFaults() (f Faults) {
	n.locked(func() { f = n.faults })
	return f
}

// run follows the node's assignments, and sends heartbeats, until ctx ends.
func (n *Node) run(ctx context.Context) {
	f := n.cluster.Fleet
	for ctx.Err() == nil {
		st := n.cluster.Store.State()
		desired, changed, err := f.Assigner().DesiredFor(st, n.ID)
		if err != nil {
			n.cluster.T.Errorf("assignments of node %s: %v", n.Name, err)
			return
		}
		news, report := n.follow(st, desired.Assignments)
		f.NodeAlive(n.ID, mesh.Heartbeat{Volumes: &report})
		_ = f.NodeObserved(ctx, n.ID, news) // the next pass repeats it
		select {
		case <-changed:
		case <-n.wake:
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
}

// follow starts and stops replicas, and creates and removes volumes.
func (n *Node) follow(st *cluster.State, set *mesh.AssignmentSet) (news mesh.News, report mesh.VolumeReport) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, a := range set.Assignments {
		for _, m := range a.Mounts {
			n.create(a.App, m)
		}
		if record, err := st.Allocation(a.ID); err == nil {
			news.Observed = append(news.Observed, mesh.Observed{ID: a.ID, Observation: n.next(a, record.Observed)})
		}
	}
	for _, ref := range set.DestroyedRefs {
		if i := ref.Find(n.report.Held); i >= 0 {
			delete(n.content, n.report.Held[i].ID)
			n.report.Held = slices.Delete(n.report.Held, i, i+1)
		}
	}
	news.Gone = set.Destroyed
	return news, mesh.VolumeReport{Held: slices.Clone(n.report.Held), Offers: n.report.Offers}
}

// next returns the observation that follows o. The caller holds mu.
func (n *Node) next(a mesh.Assignment, o cluster.Observation) cluster.Observation {
	if a.Desired == cluster.DesiredStop && !n.faults.NoStop {
		return cluster.Observation{State: cluster.AllocationStopped, ContainerID: o.ContainerID}
	}
	if o.ContainerID == "" {
		o = cluster.Observation{State: cluster.AllocationStarting, ContainerID: "c-" + string(a.ID), StartedAt: time.Now().UTC()}
	}
	if o.State == cluster.AllocationStarting && !n.faults.NoStart {
		o.State, o.HealthySince, o.Address = cluster.AllocationHealthy, time.Now().UTC(), "127.0.0.1:8080"
	}
	return o
}

// create makes a volume if m is fresh. The caller holds mu.
func (n *Node) create(app cluster.AppName, m cluster.Mount) {
	if m.Fresh && (cluster.VolumeRef{App: app, Mount: m}).Find(n.report.Held) < 0 {
		n.report.Held = append(n.report.Held,
			cluster.HeldVolume{ID: m.Volume, App: app, Name: m.Name, Born: m.Born, Content: cluster.ContentData})
	}
}
