package fleet

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/services"
)

// Assigner says what each node should have and what routers should serve. It takes
// over states by what differs from the one before, so that a command costs what it
// changed, and it wakes the nodes that it concerns. What it says depends on the newest
// state alone: any number of states may be missed.
type Assigner struct {
	*control.Plane

	mu sync.Mutex
	// state is what the rest was made from: the newest that anybody came with. It is
	// guarded by mu, as is the rest.
	state   *cluster.State
	marks   cluster.Marks // of state
	shares  map[cluster.AppName]*share
	links   map[cluster.AppName]appLinks
	nodes   map[cluster.NodeID]*station
	table   *cluster.RouteTable
	routers map[cluster.NodeID]bool
	// roster is the cluster's hosts.
	roster *cluster.Roster
	// envs holds the opened config of the releases in use. A release never changes,
	// so its address names it.
	envs map[*cluster.Release]map[string]cluster.Redacted
}

// station is what one node should have.
type station struct {
	allocations map[cluster.AppName][]*cluster.Allocation
	destroyed   []cluster.VolumeID
	set         *mesh.AssignmentSet // made from these; nil: not yet
	changed     chan struct{}       // closed when anything for this node changes; nil: no session waits
}

// NewAssigner returns an Assigner that has seen no state yet.
func NewAssigner(c *control.Plane) *Assigner {
	return &Assigner{Plane: c, shares: map[cluster.AppName]*share{}, nodes: map[cluster.NodeID]*station{},
		envs: map[*cluster.Release]map[string]cluster.Redacted{}}
}

// Run keeps the assignments of nodes up to date until ctx ends.
func (a *Assigner) Run(ctx context.Context) error {
	for {
		st := a.Store.State()
		a.mu.Lock()
		a.refresh(st)
		a.mu.Unlock()
		select {
		case <-a.Store.Changed(st.Index()):
		case <-ctx.Done():
			return nil
		}
	}
}

// Desired returns what node should have, serve and know at st, or at a newer state
// that somebody else brought, and a channel that is closed when that changes and Run
// is under way. Nodes without a router have nothing to serve.
func (a *Assigner) Desired(st *cluster.State, node cluster.NodeID) (mesh.Desired, <-chan struct{}, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refresh(st)
	n := a.station(node)
	if n.changed == nil {
		n.changed = make(chan struct{})
	}
	set, err := a.set(node, n)
	all := mesh.Desired{Assignments: set, Roster: a.roster}
	if a.routers[node] {
		all.Routes = a.table
	}
	return all, n.changed, err
}

// Routes returns what routers should serve at st.
func (a *Assigner) Routes(st *cluster.State) *cluster.RouteTable {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refresh(st)
	return a.table
}

func (a *Assigner) station(node cluster.NodeID) *station {
	n := a.nodes[node]
	if n == nil {
		n = &station{allocations: map[cluster.AppName][]*cluster.Allocation{}}
		for _, v := range a.state.DestroyedOn(node) {
			n.destroyed = append(n.destroyed, v.ID)
		}
		a.nodes[node] = n
	}
	return n
}

// wake tells who waits that there is something else for the node.
func (n *station) wake() {
	if n.changed != nil {
		close(n.changed)
		n.changed = nil
	}
}

// reassign is wake for another set.
func (n *station) reassign() {
	n.set = nil
	n.wake()
}

// set returns the node's assignments; the one from before while they are the same.
// Allocations and releases are of one state: an older one may not have the release
// of a new allocation.
func (a *Assigner) set(node cluster.NodeID, n *station) (*mesh.AssignmentSet, error) {
	if n.set != nil && !slices.ContainsFunc(n.set.Assignments, a.writtenSince) {
		return n.set, nil
	}
	set := &mesh.AssignmentSet{Index: a.state.Index(), Destroyed: n.destroyed}
	if len(n.destroyed) > 0 {
		for _, v := range a.state.DestroyedOn(node) {
			set.DestroyedRefs = append(set.DestroyedRefs, a.state.RefOf(v))
		}
	}
	for _, app := range slices.Sorted(maps.Keys(n.allocations)) {
		for _, x := range n.allocations[app] {
			rel, err := a.state.Release(x.App, x.Release)
			if err != nil {
				rel = &cluster.Release{App: x.App, Version: x.Release} // it is to be stopped: that needs no release
			}
			one, err := a.assignment(rel, x.Type, x.Slot, rel.Processes[x.Type])
			if err != nil {
				return nil, err
			}
			one.ID, one.Desired, one.Mounts = x.ID, x.Desired, a.mounts(x)
			if s := a.shares[app]; s != nil && s.app.Service != nil && len(x.Mounts) > 0 && x.Mounts[0].Name == s.app.Service.StandbyVolume() {
				one.Env[services.StandbyVariable] = "yes"
			}
			if x.StartedAs != "" { // another environment would be another container
				one.Env["PAAS_APP"] = cluster.Redacted(x.StartedAs)
			}
			set.Assignments = append(set.Assignments, *one)
		}
	}
	n.set = set
	return set, nil
}

// mounts returns those of an allocation, with what the state knows of their volumes now.
func (a *Assigner) mounts(x *cluster.Allocation) []cluster.Mount {
	mounts := slices.Clone(x.Mounts)
	for i, m := range mounts {
		if v := a.state.VolumeByID(x.App, m.Volume); v != nil {
			now := a.state.RefOf(v)
			mounts[i].Fresh, mounts[i].Born, mounts[i].Database = m.Fresh && now.Fresh, now.Born, now.Database
		}
	}
	return mounts
}

// writtenSince reports whether x has a fresh mount of a volume that is written now. An agent remembers that itself,
// so no update is pushed. But one that reconnects after losing its data must not create the volume again.
func (a *Assigner) writtenSince(x mesh.Assignment) bool {
	return slices.ContainsFunc(x.Mounts, func(m cluster.Mount) bool {
		if !m.Fresh {
			return false
		}
		v := a.state.VolumeByID(x.App, m.Volume)
		return v != nil && v.Written
	})
}

// OneOff is an assignment beside the app's formation.
func (a *Assigner) OneOff(rel *cluster.Release, t cluster.ProcessType, slot int, process cluster.Process) (*mesh.Assignment, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refresh(a.Store.State()) // the release may have come with a link
	one, err := a.assignment(rel, t, slot, process)
	if err != nil {
		return nil, err
	}
	one.Desired = cluster.DesiredRun
	return one, nil
}

// assignment is one replica with its environment: the release's config, then what
// the platform says.
func (a *Assigner) assignment(rel *cluster.Release, t cluster.ProcessType, slot int, process cluster.Process) (*mesh.Assignment, error) {
	one := &mesh.Assignment{App: rel.App, Born: a.state.BornOf(rel.App), Type: t, Slot: slot, Release: rel.Version, Image: rel.Image, Process: process}
	links := a.links[rel.App]
	if one.Links = links.out; len(links.callers) > 0 && t == cmp.Or(links.primary, rel.LinkedProcess()) {
		one.Callers, one.Fenced = links.callers, links.fenced
	}
	config, ok := a.envs[rel]
	if !ok {
		var err error
		if config, err = a.Unseal(a.state.KeyOf(rel.App), rel.Config); err != nil {
			return nil, err
		}
		a.envs[rel] = config
	}
	one.Env = maps.Clone(config)
	ours := map[string]string{"PAAS_APP": string(rel.App), "PAAS_PROCESS": string(t), "PAAS_INSTANCE": one.Instance(),
		"PAAS_RELEASE": rel.Version.String(), "DYNO": one.Instance()}
	if process.Port > 0 {
		ours["PORT"] = strconv.Itoa(process.Port)
	}
	for k, v := range ours {
		one.Env[k] = cluster.Redacted(v)
	}
	return one, nil
}
