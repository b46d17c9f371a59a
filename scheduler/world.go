package scheduler

import (
	"time"

	"paas/cluster"
)

// world is the state, indexed once per pass: hosts with their reservations, and allocations by app.
type world struct {
	state  *cluster.State
	hosts  []host // by node ID
	byID   map[cluster.NodeID]int
	allocs map[cluster.AppName][]*cluster.Allocation // replicas, oldest first
	runs   map[cluster.AppName][]*cluster.Allocation // likewise
	// openZones are the zones of nodes that take new allocations, each once.
	openZones []string
}

// host is a node with its reservations, including this pass's placements.
type host struct {
	node     *cluster.Node
	reserved cluster.Reservation
	worked   time.Time // when a replica last became healthy there
	busy     bool      // it has too much to do
}

// demand has the requirements of one replica.
type demand struct {
	cluster.Reservation
	arch     string
	variants []cluster.Image // the image for further architectures
	pin      cluster.NodeID  // where the data of its volumes is; "" is anywhere
	pinned   string          // describes pin for users
	where    []cluster.Constraint
	level    int // the lowest feature level of a node, for runs
	options  int // likewise, for container options and files
}

func newWorld(s *cluster.State, busy map[cluster.NodeID]bool) *world {
	w := &world{state: s, byID: map[cluster.NodeID]int{}, allocs: map[cluster.AppName][]*cluster.Allocation{},
		runs: map[cluster.AppName][]*cluster.Allocation{}}
	zones := map[string]bool{}
	for n := range s.Nodes() {
		w.byID[n.ID] = len(w.hosts)
		w.hosts = append(w.hosts, host{node: n, busy: busy[n.ID]})
		if n.Schedulable() && !zones[n.Zone] {
			zones[n.Zone] = true
			w.openZones = append(w.openZones, n.Zone)
		}
	}
	// Allocations come app by app, so one app's releases are looked up once.
	var app cluster.AppName
	var list []*cluster.Allocation
	releases := map[cluster.ReleaseVersion]*cluster.Release{}
	for a := range s.Allocations() {
		if a.App != app {
			w.allocs[app] = list
			app, list = a.App, nil
			clear(releases)
		}
		if a.Run == nil {
			list = append(list, a)
		} else {
			w.runs[app] = append(w.runs[app], a)
		}
		i, known := w.byID[a.Node]
		if !known || !a.Live() {
			continue
		}
		if a.HealthyAt.After(w.hosts[i].worked) {
			w.hosts[i].worked = a.HealthyAt
		}
		r, seen := releases[a.Release]
		if !seen {
			r, _ = s.Release(a.App, a.Release)
			releases[a.Release] = r
		}
		w.hosts[i].reserve(w.demandOf(r, a.Type))
	}
	w.allocs[app] = list
	return w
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

func (h *host) reserve(d demand)  { h.reserved = h.reserved.Add(d.Reservation) }
func (h *host) release(d demand)  { h.reserved = h.reserved.Sub(d.Reservation) }
func (h *host) freeMemory() int64 { return h.node.MemoryBytes - h.reserved.MemoryBytes }
func (h *host) freeCPU() int64    { return h.node.CPUMilli - h.reserved.CPUMilli }

// demandOf returns the requirements of a replica of type t; the zero demand if r is gone.
func (w *world) demandOf(r *cluster.Release, t cluster.ProcessType) demand {
	if r == nil {
		return demand{}
	}
	d := w.demandOfProcess(r.Processes[t], r.Image.Arch)
	d.variants, d.options = r.Variants, r.NodeLevel(t)
	return d
}

// demandOfProcess returns the requirements of one replica of proc, with an image for arch.
func (w *world) demandOfProcess(proc cluster.Process, arch string) demand {
	return demand{Reservation: w.state.Settings().Reserves(proc), arch: arch, where: proc.Constraints, options: proc.NodeLevel()}
}
