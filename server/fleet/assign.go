package fleet

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/services"
	"paas/services/jdbc"
)

// Assigner computes each node's assignments and the route table. It updates them from the difference between two
// states, so the cost of a command is proportional to its changes, and it wakes only the affected nodes. The result
// depends only on the newest state, so any number of states may be skipped.
type Assigner struct {
	*control.Plane

	mu sync.Mutex
	// state is the newest state that any caller has passed in. The fields below are derived from it, and all are
	// guarded by mu.
	state   *cluster.State
	marks   cluster.Marks // of state
	shares  map[cluster.AppName]*share
	links   map[cluster.AppName]appLinks
	domains map[cluster.AppName][]cluster.Hostname // for health checks
	nodes   map[cluster.NodeID]*nodeAssignments
	table   *cluster.RouteTable
	routers map[cluster.NodeID]bool
	// roster lists the cluster's nodes.
	roster *cluster.Roster
	// envs caches the decrypted config of the releases in use. Releases are immutable, so the pointer is the key.
	envs map[*cluster.Release]map[string]cluster.Redacted
	// files caches their decrypted files, as long as envs has the release.
	files map[*cluster.Release][]mesh.File
}

// nodeAssignments is the desired state of one node.
type nodeAssignments struct {
	allocations map[cluster.AppName][]*cluster.Allocation
	destroyed   []cluster.VolumeID
	set         *mesh.AssignmentSet // cached result; nil if stale
	changed     chan struct{}       // closed on any change for this node; nil if no session waits
}

// NewAssigner returns an Assigner that has seen no state yet.
func NewAssigner(c *control.Plane) *Assigner {
	return &Assigner{Plane: c, shares: map[cluster.AppName]*share{}, nodes: map[cluster.NodeID]*nodeAssignments{},
		envs: map[*cluster.Release]map[string]cluster.Redacted{}, files: map[*cluster.Release][]mesh.File{}}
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

// DesiredFor returns a node's assignments, routes and roster at st, or at a newer state that the Assigner has seen. The
// channel is closed when they change, provided that Run is running. Only router nodes get routes.
func (a *Assigner) DesiredFor(st *cluster.State, node cluster.NodeID) (mesh.Desired, <-chan struct{}, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refresh(st)
	n := a.assignmentsOf(node)
	if n.changed == nil {
		n.changed = make(chan struct{})
	}
	set, err := a.assignmentSet(node, n)
	all := mesh.Desired{Assignments: set, Roster: a.roster}
	if a.routers[node] {
		all.Routes = a.table
	}
	return all, n.changed, err
}

// Routes returns the route table at st or at a newer state.
func (a *Assigner) Routes(st *cluster.State) *cluster.RouteTable {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refresh(st)
	return a.table
}

func (a *Assigner) assignmentsOf(node cluster.NodeID) *nodeAssignments {
	n := a.nodes[node]
	if n == nil {
		n = &nodeAssignments{allocations: map[cluster.AppName][]*cluster.Allocation{}}
		for _, v := range a.state.DestroyedOn(node) {
			n.destroyed = append(n.destroyed, v.ID)
		}
		a.nodes[node] = n
	}
	return n
}

// wake notifies the sessions that wait for a change of this node.
func (n *nodeAssignments) wake() {
	if n.changed != nil {
		close(n.changed)
		n.changed = nil
	}
}

// reassign drops the cached assignments and wakes the node.
func (n *nodeAssignments) reassign() {
	n.set = nil
	n.wake()
}

// assignmentSet returns a node's assignments, from the cache if they are unchanged. Allocations and releases come from
// the same state, because an older state may lack the release of a new allocation.
func (a *Assigner) assignmentSet(node cluster.NodeID, n *nodeAssignments) (*mesh.AssignmentSet, error) {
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
				rel = &cluster.Release{App: x.App, Version: x.Release} // stopping a replica needs no release
			}
			one, err := a.allocationAssignment(rel, x)
			if err != nil {
				return nil, err
			}
			one.ID, one.Desired, one.Mounts = x.ID, x.Desired, a.mounts(x)
			if host, err := a.state.Node(node); err == nil {
				one.Image, _ = rel.ImageFor(host.Arch)
			}
			if s := a.shares[app]; s != nil && s.app.Service != nil && len(x.Mounts) > 0 &&
				x.Mounts[0].Name == s.app.Service.StandbyVolume() {
				one.Env[services.StandbyVariable] = "yes"
			}
			if x.StartedAs != "" { // a changed environment would replace the container
				one.Env["PAAS_APP"] = cluster.Redacted(x.StartedAs)
			}
			set.Add(*one)
		}
	}
	n.set = set
	return set, nil
}

func (a *Assigner) allocationAssignment(rel *cluster.Release, x *cluster.Allocation) (*mesh.Assignment, error) {
	if x.Run != nil {
		return a.runAssignment(rel, x)
	}
	return a.assignment(rel, x.Type, x.Slot, rel.Processes[x.Type])
}

// mounts returns an allocation's mounts with the current state of their volumes.
func (a *Assigner) mounts(x *cluster.Allocation) []cluster.Mount {
	mounts := slices.Clone(x.Mounts)
	for i, m := range mounts {
		if v := a.state.VolumeMountedBy(x.App, m.Volume); v != nil {
			now := a.state.RefOf(v)
			mounts[i].Fresh, mounts[i].Born, mounts[i].Database = m.Fresh && now.Fresh, now.Born, now.Database
			mounts[i].Shared, mounts[i].Owner = now.Shared, now.Owner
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
		v := a.state.VolumeMountedBy(x.App, m.Volume)
		return v != nil && v.Written
	})
}

// OneOff returns the assignment of a one-off container, which is not part of the app's formation.
func (a *Assigner) OneOff(rel *cluster.Release, t cluster.ProcessType, slot int, process cluster.Process) (*mesh.Assignment, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refresh(a.Store.State()) // the release may have added a link
	one, err := a.assignment(rel, t, slot, process)
	if err != nil {
		return nil, err
	}
	one.Desired = cluster.DesiredRun
	return one, nil
}

// assignment returns the assignment of one replica. The platform's variables override the release's config.
func (a *Assigner) assignment(rel *cluster.Release, t cluster.ProcessType, slot int, process cluster.Process) (*mesh.Assignment, error) {
	one := &mesh.Assignment{App: rel.App, Born: a.state.BornOf(rel.App), Type: t, Slot: slot, Release: rel.Version,
		Image: rel.Image, Process: process, Commit: rel.Commit}
	if process.Check.Kind == cluster.CheckHTTP {
		one.Hosts = append(slices.Clone(a.domains[rel.App]), a.state.Settings().Host(rel.App))
	}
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
		maps.Copy(config, jdbc.Variables(config))
		a.envs[rel] = config
	}
	one.Env = maps.Clone(config)
	ours := map[string]string{"PAAS_APP": string(rel.App), "PAAS_PROCESS": string(t), "PAAS_INSTANCE": one.Instance(),
		"PAAS_RELEASE": rel.Version.String(), "DYNO": one.Instance()}
	if process.Port > 0 {
		ours["PORT"] = strconv.Itoa(process.Port)
	}
	if c := process.Container; c != nil && c.PortVariable != 0 {
		ours["PORT"] = strconv.Itoa(int(c.PortVariable))
	}
	for k, v := range ours {
		one.Env[k] = cluster.Redacted(v)
	}
	return one, a.addFiles(one, rel)
}

// addFiles gives an assignment the decrypted files of its release.
func (a *Assigner) addFiles(one *mesh.Assignment, rel *cluster.Release) error {
	if one.Files = a.files[rel]; one.Files != nil || len(rel.Files) == 0 {
		return nil
	}
	for _, f := range rel.Files {
		content, err := a.Sealer.Open(f.Content, control.ConfigPurpose(a.state.KeyOf(rel.App), f.Path))
		if err != nil {
			return fmt.Errorf("decrypt file %s of app %s: %w", f.Path, rel.App, err)
		}
		one.Files = append(one.Files, mesh.File{Path: f.Path, Mode: f.Mode, UID: f.UID, GID: f.GID, Content: content})
	}
	maps.DeleteFunc(a.files, func(r *cluster.Release, _ []mesh.File) bool { return a.envs[r] == nil })
	a.files[rel] = one.Files
	return nil
}
