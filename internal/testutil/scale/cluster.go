package scale

import (
	"fmt"
	"strings"
	"time"

	"paas/cluster"
)

// The shape of every cluster.
const (
	Zones           = 5
	Routers         = 10 // the first nodes
	ReplicasPerNode = 20
	WebPerApp       = 40
	ReplicasPerApp  = 50 // the others are workers
)

// Size is a number of nodes.
type Size int

// Replicas returns the number of replicas, without those of databases.
func (s Size) Replicas() int { return int(s) * ReplicasPerNode }

// Apps returns the number of apps, without databases.
func (s Size) Apps() int { return s.Replicas() / ReplicasPerApp }

// Now returns the time at which the clusters are measured.
func Now() time.Time { return time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC) }

// Created returns the time at which all records were created.
func Created() time.Time { return Now().Add(-100 * time.Hour) }

// NodeID returns the ID of node i, counted from 0.
func NodeID(i int) cluster.NodeID { return cluster.NodeID(fmt.Sprintf("%016x", i+1)) }

// AppName returns the name of app i, counted from 0.
func AppName(i int) cluster.AppName { return cluster.AppName(fmt.Sprintf("app-%05d", i)) }

// DatabaseName returns the name of the database of app i.
func DatabaseName(i int) cluster.AppName { return cluster.AppName(fmt.Sprintf("db-%05d", i)) }

// AllocationID returns the ID of replica n, counted from 0. It belongs to app n/ReplicasPerApp, and runs on node n
// modulo the cluster's size.
func AllocationID(n int) cluster.AllocationID { return cluster.AllocationID(fmt.Sprint("a-", n+1)) }

// Node returns node i, which has room for half as many replicas again.
func Node(i int) cluster.Node {
	return cluster.Node{
		ID: NodeID(i), Name: fmt.Sprint("host-", i), Zone: string(rune('a' + i%Zones)), CreatedAt: Created(),
		Address: fmt.Sprintf("10.%d.%d.7:7443", i/250, i%250), Apps: true, Router: i < Routers,
		State: cluster.NodeUp, StateAt: Created(), Arch: "amd64", Version: "v1", FeatureLevel: cluster.FeatureLevel,
		MemoryBytes: ReplicasPerNode * 3 / 2 * replicaBytes, CPUMilli: ReplicasPerNode * 200,
	}
}

const replicaBytes = 256 << 20

func image() cluster.Image {
	return cluster.Image{Repository: "apps/x", Digest: "sha256:" + strings.Repeat("ab", 32), Arch: "amd64"}
}

// Change returns the state after st with the writes of edit.
func Change(st *cluster.State, edit func(*cluster.Draft)) *cluster.State {
	d := st.Draft(st.Index() + 1)
	edit(d)
	return d.State()
}

// Unplaced returns a cluster with nodes, apps and releases, but no replicas.
func Unplaced(s Size) *cluster.State {
	return Change(&cluster.State{}, func(d *cluster.Draft) {
		d.PutSettings(cluster.Settings{ID: "0123456789abcdef", Domain: "apps.example.com", FeatureLevel: cluster.FeatureLevel})
		for i := range int(s) {
			d.PutNode(Node(i))
		}
		worker := cluster.Process{Command: []string{"./server"}, MemoryBytes: replicaBytes, CPUMilli: 100}
		web := worker
		web.Port, web.Check.Kind = 8080, cluster.CheckTCP
		for i := range s.Apps() {
			d.PutApp(cluster.App{Name: AppName(i), CreatedAt: Created(), Current: 1, Latest: 1,
				Formation: map[cluster.ProcessType]int{"web": WebPerApp, "worker": ReplicasPerApp - WebPerApp}})
			d.PutRelease(cluster.Release{App: AppName(i), Version: 1, State: cluster.ReleaseSucceeded, Image: image(),
				CreatedAt: Created(), Processes: map[cluster.ProcessType]cluster.Process{"web": web, "worker": worker}})
		}
	})
}

// Settled returns Unplaced with all replicas healthy and evenly spread.
func Settled(s Size) *cluster.State {
	return Change(Unplaced(s), func(d *cluster.Draft) {
		for n := range s.Replicas() {
			a := healthy(d, AppName(n/ReplicasPerApp), NodeID(n%int(s)))
			if a.Slot = n%ReplicasPerApp + 1; a.Slot > WebPerApp {
				a.Type, a.Slot = "worker", a.Slot-WebPerApp
			} else {
				a.Type, a.Observed.Address = "web", fmt.Sprintf("172.18.%d.%d:8080", n/250%250, n%250)
			}
			d.PutAllocation(a)
		}
	})
}

// healthy returns a new replica of release 1 in slot 1.
func healthy(d *cluster.Draft, app cluster.AppName, node cluster.NodeID) cluster.Allocation {
	n, old := d.NextSequence(), Created()
	return cluster.Allocation{
		ID: cluster.AllocationID(fmt.Sprint("a-", n)), App: app, Slot: 1, Attempt: 1, Release: 1, Node: node,
		CreatedAt: old, Desired: cluster.DesiredRun, DesiredIndex: 2, DesiredAt: old, ObservedIndex: 2, HealthyAt: old,
		Observed: cluster.Observation{
			State: cluster.AllocationHealthy, StartedAt: old, HealthySince: old, ContainerID: fmt.Sprintf("%064x", n),
		},
	}
}

// InUse returns Settled after months of use. Each app has a domain, an autoscaling policy, a database with a volume,
// links to it and to the next app, and the history that the store keeps: 20 releases, 50 builds and 50 deployments.
func InUse(s Size) *cluster.State {
	return Change(Settled(s), func(d *cluster.Draft) {
		for i := range s.Apps() {
			found, _ := d.State().App(AppName(i))
			app, db, next := *found, DatabaseName(i), AppName((i+1)%s.Apps())
			app.Autoscale = map[cluster.ProcessType]cluster.Autoscale{
				"web": {Min: WebPerApp, Max: 2 * WebPerApp, CPUPercent: 70},
			}
			app.Links = []cluster.Link{
				{To: db, Host: db.PrivateHost(), Variable: "DATABASE_URL", Number: 1},
				{To: next, Host: next.PrivateHost(), Variable: "NEXT_URL", Number: 2},
			}
			app.Latest = 20
			d.PutApp(app)
			d.PutDomain(cluster.Domain{Host: cluster.Hostname(app.Name + ".example.org"), App: app.Name, CreatedAt: Created()})
			addHistory(d, i)
			addDatabase(d, db, NodeID(i%int(s)))
		}
	})
}

func addHistory(d *cluster.Draft, i int) {
	app, old := AppName(i), Created()
	first, _ := d.State().Release(app, 1)
	for v := 2; v <= 20; v++ { // the replicas stay at v1, as after a rollback
		r := *first
		r.Version, r.Image.Digest = cluster.ReleaseVersion(v), fmt.Sprintf("sha256:%032x%032x", i, v)
		d.PutRelease(r)
	}
	for range 50 {
		d.PutDeployment(cluster.Deployment{ID: cluster.DeploymentID(fmt.Sprint("d-", d.NextSequence())), App: app,
			Release: 1, State: cluster.DeploymentSucceeded, CreatedAt: old, ProgressAt: old, FinishedAt: old})
		d.PutBuild(cluster.Build{ID: cluster.BuildID(fmt.Sprint("b-", d.NextSequence())), App: app,
			State: cluster.BuildSucceeded, CreatedAt: old, FinishedAt: old, Image: image()})
	}
}

func addDatabase(d *cluster.Draft, db cluster.AppName, node cluster.NodeID) {
	d.PutApp(cluster.App{Name: db, CreatedAt: Created(), Current: 1, Latest: 1,
		Service:   &cluster.Service{Kind: "postgres", Version: "17", Port: 5432},
		Formation: map[cluster.ProcessType]int{"postgres": 1}})
	d.PutRelease(cluster.Release{App: db, Version: 1, State: cluster.ReleaseSucceeded, Image: image(), CreatedAt: Created(),
		Processes: map[cluster.ProcessType]cluster.Process{"postgres": {Port: 5432, MemoryBytes: replicaBytes, CPUMilli: 100}}})
	v := cluster.Volume{ID: cluster.VolumeID(fmt.Sprint("v-", d.NextSequence())), App: db, Name: "data", Node: node,
		Process: "postgres", Path: "/data", CreatedAt: Created(), Written: true}
	d.PutVolume(v)
	a := healthy(d, db, node)
	a.Type, a.Observed.Address = "postgres", "172.18.0.2:5432"
	a.Mounts = []cluster.Mount{{Volume: v.ID, Name: v.Name, Path: v.Path}}
	d.PutAllocation(a)
}

// Acknowledged returns the statuses of routers that have the route table of st.
func Acknowledged(st *cluster.State) map[cluster.NodeID]cluster.RouterStatus {
	all := map[cluster.NodeID]cluster.RouterStatus{}
	for i := range Routers {
		all[NodeID(i)] = cluster.RouterStatus{Node: NodeID(i), Index: st.Index()}
	}
	return all
}

// ChangeReplica returns the state after st in which one web replica has another address, and its app. Each call takes
// the next app.
func ChangeReplica(st *cluster.State, s Size) (*cluster.State, cluster.AppName) {
	n := int(st.Index())
	found, _ := st.Allocation(AllocationID(n % s.Apps() * ReplicasPerApp))
	a := *found
	a.Observed.Address, a.ObservedIndex = fmt.Sprintf("172.19.%d.%d:8080", n/250%250, n%250), st.Index()+1
	return Change(st, func(d *cluster.Draft) { d.PutAllocation(a) }), a.App
}

// SetNodeState returns the state after st in which the nodes that pick accepts have had a state for a minute.
func SetNodeState(st *cluster.State, state cluster.NodeState, pick func(*cluster.Node) bool) *cluster.State {
	return Change(st, func(d *cluster.Draft) {
		for n := range st.Nodes() {
			if pick(n) {
				changed := *n
				changed.State, changed.StateAt = state, Now().Add(-time.Minute)
				d.PutNode(changed)
			}
		}
	})
}
