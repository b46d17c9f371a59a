package fleet

import (
	"context"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control"
)

// Config configures a Fleet.
type Config struct {
	// Welcome returns the greeting for an agent that begins a session.
	Welcome func() mesh.Welcome
	// Samples receives the metrics that a node reports; nil drops them.
	Samples func(cluster.NodeID, []metric.SampleSet, time.Time)
	// Peers reaches the other servers. With nil, silent nodes are not probed.
	Peers *control.Peering
	// Dial connects to the port of a node; nil means the host's network.
	Dial mesh.DialFunc
}

// New returns a Fleet. It starts nothing.
func New(p *control.Plane, c Config) *Fleet {
	if c.Samples == nil {
		c.Samples = func(cluster.NodeID, []metric.SampleSet, time.Time) {}
	}
	return &Fleet{
		Plane: p, welcome: c.Welcome, onSamples: c.Samples, peers: c.Peers, dial: c.Dial,
		assign: NewAssigner(p), crashLogs: newCrashLogs(), spaces: newSpaces(p.Self), lives: newLives(), loads: NewLoads(),
		canaries: newCanaries(), unplaced: newUnplaced(), oneOffs: &OneOffs{}, volumes: &VolumeReports{},
		routed:  make(chan struct{}, 1),
		heard:   make(chan struct{}, 1),
		hung:    make(chan struct{}, 1),
		awaited: map[cluster.NodeID]bool{},
		alive:   map[cluster.NodeID]time.Time{},
		routers: map[cluster.NodeID]cluster.RouterStatus{},
		servers: map[cluster.NodeID]*mesh.ServerReport{},
		fetched: map[cluster.AllocationID]time.Time{},
	}
}

// Part returns the loops and API services for nodes and scheduling.
func (f *Fleet) Part() control.Part {
	return control.Part{
		Leading: []control.Loop{
			{Name: "scheduler", Run: (&planner{Plane: f.Plane, fleet: f}).Run},
			{Name: "assignments", Run: f.assign.Run},
			{Name: "leases", Run: f.watchLeases},
			{Name: "space", Run: (&diskWatch{f.Plane, f.spaces}).Run},
		},
		Routes: []control.PeerRoute{control.ServerRoute("GET "+probePath+"{node}", f.serveProbe)},
		API: func(s *api.Services) {
			s.Nodes, s.Usage = &nodeService{f.Plane, f}, &usageService{f.Plane, f.loads}
			s.NodeLists = &nodeListService{nodeService: &nodeService{f.Plane, f}}
		},
		Metrics: f.volumes.samples,
	}
}

// DiskGuard returns the loop that calls trim when this server's disk fills, and stopBuilds when it is full.
func (f *Fleet) DiskGuard(stopBuilds func(cause *cluster.Error), trim func(context.Context) error) control.Part {
	guard := &ownDisk{Plane: f.Plane, spaces: f.spaces, stop: stopBuilds, trim: trim}
	return control.Part{Always: []control.Loop{{Name: "own disk", Run: guard.Run}}}
}

// Assigner returns the source of each node's assignments and routes.
func (f *Fleet) Assigner() *Assigner { return f.assign }

// CrashLogs returns the last log lines of failed replicas.
func (f *Fleet) CrashLogs() *CrashLogs { return f.crashLogs }

// Spaces returns the free disk space of the nodes.
func (f *Fleet) Spaces() *Spaces { return f.spaces }

// Loads returns the recent load of nodes, replicas and routers.
func (f *Fleet) Loads() *Loads { return f.loads }

// Canaries returns the routers' statistics of canary releases.
func (f *Fleet) Canaries() *Canaries { return f.canaries }

// Unplaced returns the replicas that the scheduler could not place.
func (f *Fleet) Unplaced() *Unplaced { return f.unplaced }

// OneOffs returns the reservations of one-off commands.
func (f *Fleet) OneOffs() *OneOffs { return f.oneOffs }

// Volumes returns the volumes that nodes have reported.
func (f *Fleet) Volumes() *VolumeReports { return f.volumes }
