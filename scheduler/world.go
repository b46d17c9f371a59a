package scheduler

import (
	"time"

	"paas/cluster"
)

// world is an index of a state's nodes and their reservations.
type world struct {
	state *cluster.State
	hosts []host // by node ID
	byID  map[cluster.NodeID]int
	// zones are those with schedulable nodes, by name.
	zones []*zone
	// zoneSizes counts all nodes of each zone.
	zoneSizes map[string]int
	routers   []cluster.NodeID // that are up
	busy      map[cluster.NodeID]bool
	// downSince is the result of outages.
	downSince map[cluster.NodeID]time.Time
	// planned are the nodes whose reservations differ from the state, because a pass has changed them.
	planned map[cluster.NodeID]bool
	// explained caches the results of explain until a host changes.
	explained map[explainKey][]string
}

// host is a node with the claims of its replicas, including this pass's placements.
type host struct {
	node       *cluster.Node
	zone       *zone // nil if the node is not schedulable
	reserved   cluster.Reservation
	unreserved int64     // the memory in reserved that replicas use above their reservations
	worked     time.Time // when a replica last became healthy there
	freeDisk   int64     // in bytes; only Admit sets it
	belowFull  int64     // likewise; the part of freeDisk before cluster.SpaceFull
	// compresses is set if the disk may hold more than freeDisk.
	compresses bool
}

// demand has the requirements of one replica.
type demand struct {
	cluster.Reservation
	unreserved int64 // the part of MemoryBytes that it is expected to use above its reservation
	arch       string
	variants   []cluster.Image // the image for further architectures
	pin        cluster.NodeID  // where the data of its volumes is; "" is anywhere
	pinned     string          // describes pin for users
	where      []cluster.Constraint
	level      int   // the lowest feature level of a node, for runs
	options    int   // likewise, for container options and files
	diskBytes  int64 // for new data; only Admit sets it
	// expendableBytes is the part of diskBytes that must fit into host.belowFull.
	expendableBytes int64
	// compressible lets diskBytes exceed the free space of a host that compresses.
	compressible bool
}

func newWorld(s *cluster.State) *world {
	w := &world{state: s, planned: map[cluster.NodeID]bool{}}
	w.loadNodes()
	return w
}

// update turns the world of d.Old into that of d.New, without the changes of earlier passes.
func (w *world) update(d cluster.Diff) {
	stale := w.planned
	for a := range cluster.Versions(d.Allocations()) {
		stale[a.Node] = true
	}
	for r := range cluster.Versions(d.Releases()) {
		for a := range d.New.AllocationsOf(r.App) {
			if a.Release == r.Version {
				stale[a.Node] = true
			}
		}
	}
	if w.state = d.New; d.NodesChanged() {
		w.loadNodes()
	}
	for id := range stale { // the order does not matter
		if i, known := w.byID[id]; known {
			h := w.readHost(w.hosts[i].node)
			w.hosts[i].worked, w.hosts[i].unreserved = h.worked, h.unreserved
			w.setReserved(i, h.reserved)
		}
	}
	w.planned = map[cluster.NodeID]bool{}
}

// loadNodes rebuilds the hosts from the state's nodes. Those that it had before keep their reservations.
func (w *world) loadNodes() {
	old, count := w.hosts, w.state.NodeCount()
	w.hosts, w.byID = make([]host, 0, count), make(map[cluster.NodeID]int, count)
	w.routers, w.explained, w.downSince = nil, nil, outages(w.state)
	for n := range w.state.Nodes() {
		for len(old) > 0 && old[0].node.ID < n.ID {
			old = old[1:]
		}
		w.byID[n.ID] = len(w.hosts)
		if len(old) > 0 && old[0].node.ID == n.ID {
			w.hosts = append(w.hosts, host{node: n, reserved: old[0].reserved, unreserved: old[0].unreserved, worked: old[0].worked})
		} else {
			w.hosts = append(w.hosts, w.readHost(n))
		}
		if n.Router && n.State == cluster.NodeUp {
			w.routers = append(w.routers, n.ID)
		}
	}
	w.indexZones()
}

// readHost returns the host of a node according to the state, without its zone.
func (w *world) readHost(n *cluster.Node) host {
	h := host{node: n, reserved: w.state.ClaimedOn(n.ID)}
	h.unreserved = h.reserved.Sub(w.state.ReservedOn(n.ID)).MemoryBytes
	for _, a := range w.state.AllocationsOn(n.ID) {
		if a.Live() {
			h.worked = cluster.Later(h.worked, a.HealthyAt)
		}
	}
	return h
}

// reserve adds d to the reservations of host i, until the next update.
func (w *world) reserve(i int, d demand) {
	w.planned[w.hosts[i].node.ID] = true
	w.setReserved(i, w.hosts[i].reserved.Add(d.Reservation))
}

// release is the inverse of reserve.
func (w *world) release(i int, d demand) {
	w.reserve(i, demand{Reservation: cluster.Reservation{}.Sub(d.Reservation)})
}

// node returns the node of that ID, or nil.
func (w *world) node(id cluster.NodeID) *cluster.Node {
	if i, ok := w.byID[id]; ok {
		return w.hosts[i].node
	}
	return nil
}

// nodeName returns a node's display name.
func (w *world) nodeName(id cluster.NodeID) string {
	if n := w.node(id); n != nil && n.Name != "" {
		return n.Name
	}
	return string(id)
}

func (h *host) freeMemory() int64 { return h.node.MemoryBytes - h.reserved.MemoryBytes }
func (h *host) freeCPU() int64    { return h.node.CPUMilli - h.reserved.CPUMilli }

// demandOf returns the requirements of a replica of type t; the zero demand if r is gone.
func (w *world) demandOf(r *cluster.Release, t cluster.ProcessType) demand {
	if r == nil {
		return demand{}
	}
	d := w.demandOfProcess(r.Processes[t], r.Image.Arch)
	d.variants, d.options = r.Variants, r.NodeLevel(t)
	expected := w.state.ExpectedClaim(r, t)
	d.Reservation, d.unreserved = expected, expected.MemoryBytes-d.MemoryBytes
	return d
}

// stated returns d with only its reservation.
func (d demand) stated() demand {
	d.MemoryBytes, d.unreserved = d.MemoryBytes-d.unreserved, 0
	return d
}

// expectedBytes returns the value for Placement.ExpectedBytes.
func (d demand) expectedBytes() int64 {
	if d.unreserved == 0 {
		return 0
	}
	return d.MemoryBytes
}

// demandOfProcess returns the requirements of one replica of proc, with an image for arch.
func (w *world) demandOfProcess(proc cluster.Process, arch string) demand {
	return demand{Reservation: w.state.Settings().Reserves(proc), arch: arch, where: proc.Constraints, options: proc.NodeLevel()}
}
