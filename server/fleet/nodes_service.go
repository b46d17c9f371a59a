package fleet

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/store"
	"paas/store/command"
)

// nodeService implements api.NodeService.
type nodeService struct {
	*control.Plane
	fleet *Fleet
}

// info is a node without what is reserved on it.
func (s *nodeService) info(n *cluster.Node) api.NodeInfo {
	leader, led := s.Store.Leader()
	known := *n
	known.State = s.NodeState(n)
	offered, _ := s.fleet.volumes.Offers(n.ID)
	return api.NodeInfo{Node: known, Leader: led && n.ID == leader, LastHeard: s.fleet.LastHeartbeat(n.ID), Space: s.fleet.spaces.Of(n.ID),
		Offered: offered}
}

// reserve adds what a live allocation takes of its node.
func reserve(n *api.NodeInfo, st *cluster.State, a *cluster.Allocation) {
	n.Allocations++
	r := st.ClaimOf(a)
	n.ReservedBytes += r.MemoryBytes
	n.ReservedMilli += r.CPUMilli
}

// find returns the node that a person means.
func (s *nodeService) find(ctx context.Context, ref string) (*cluster.State, *cluster.Node, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, nil, err
	}
	n, err := st.FindNode(ref)
	return st, n, err
}

// Node implements api.NodeService.
func (s *nodeService) Node(ctx context.Context, ref string) (*api.NodeDetail, error) {
	st, n, err := s.find(ctx, ref)
	if err != nil {
		return nil, err
	}
	return s.detail(st, n), nil
}

func (s *nodeService) detail(st *cluster.State, n *cluster.Node) *api.NodeDetail {
	d := &api.NodeDetail{NodeInfo: s.info(n), AllLabels: n.AllLabels(), Replicas: []api.NodeReplica{}}
	if n.Router {
		d.RouterIndex = s.fleet.RouterStatuses()[n.ID].Index
	}
	for _, a := range st.AllocationsOn(n.ID) {
		if !a.Live() {
			continue
		}
		reserve(&d.NodeInfo, st, a)
		r := api.NodeReplica{AllocationInfo: api.AllocationInfo{Allocation: *a, Instance: a.Instance(), NodeName: n.Name, Zone: n.Zone}}
		r.NodeDown = st.NodeLost(n.ID)
		if n.Draining {
			r.Stays = s.stays(st, a)
		}
		d.Replicas = append(d.Replicas, r)
	}
	return d
}

// stays says why a replica does not leave its draining node; nil if it is on its way.
func (s *nodeService) stays(st *cluster.State, a *cluster.Allocation) []string {
	switch {
	case a.Desired != cluster.DesiredRun || a.Run != nil: // a run finishes where it is
		return nil
	case len(a.Mounts) > 0:
		if app, err := st.App(a.App); err == nil && app.Pair != nil &&
			(app.Pair.Phase.ChangesPrimary() || app.Pair.Phase == cluster.PairInSync && st.PrimaryDrains(a)) {
			return nil // the roles are being swapped
		}
		return []string{"its data is on this node: volume " + string(st.MountedVolume(a).Name)}
	}
	return s.fleet.unplaced.whyNot(a)
}

// UpdateNode implements api.NodeService.
func (s *nodeService) UpdateNode(ctx context.Context, ref string, in api.UpdateNode) (*api.NodeDetail, error) {
	_, n, err := s.find(ctx, ref)
	if err != nil {
		return nil, err
	}
	var changes []command.Command
	if len(in.SetLabels)+len(in.UnsetLabels) > 0 {
		changes = append(changes, command.LabelNode{By: s.By(ctx), ID: n.ID, Set: in.SetLabels, Unset: in.UnsetLabels})
	}
	if in.Schedule != cluster.ScheduleUnknown {
		changes = append(changes, command.ScheduleNode{By: s.By(ctx), ID: n.ID, Schedule: in.Schedule})
	}
	if len(changes) == 0 {
		return nil, cluster.Invalid("node", "no change was given for node %s", n.Name).
			WithDetails("cordon, drain, uncordon or label it", "paas nodes --help")
	}
	for _, c := range changes {
		if _, err := s.Store.Propose(ctx, c); err != nil {
			return nil, err
		}
	}
	st := s.Store.State()
	if n, err = st.Node(n.ID); err != nil {
		return nil, err
	}
	return s.detail(st, n), nil
}

// RemoveNode implements api.NodeService.
func (s *nodeService) RemoveNode(ctx context.Context, ref string, in api.RemoveNode) (*api.NodeInfo, error) {
	st, n, err := s.find(ctx, ref)
	if err != nil {
		return nil, err
	}
	if err := keepsQuorum(st, s.Store.Servers(), n); err != nil {
		return nil, err
	}
	by := s.By(ctx)
	// A certificate that was signed a moment ago by another leader's clock counts, too.
	until := by.At.Add(identity.NodeLife + identity.NodeSkew)
	if _, err := s.Store.Propose(ctx, command.RemoveNode{By: by, ID: n.ID, Until: until, Force: in.Force}); err != nil {
		return nil, err
	}
	info := s.info(n)
	return &info, nil
}

// keepsQuorum refuses to remove a server without which the others could not decide
// anything: of those that vote then, a majority has to be up.
func keepsQuorum(st *cluster.State, servers map[cluster.NodeID]store.Voting, n *cluster.Node) error {
	if servers[n.ID] != store.Voter {
		return nil
	}
	voters, up := 0, 0
	for id, voting := range servers {
		if voting != store.Voter || id == n.ID {
			continue
		}
		voters++
		if other, err := st.Node(id); err == nil && other.State == cluster.NodeUp {
			up++
		}
	}
	if voters > 0 && up >= cluster.Majority(voters) {
		return nil
	}
	e := cluster.Conflict("quorum", "server %s cannot be removed", n.Name)
	if voters == 0 {
		return e.Because("it is the only voting server").WithFix("add another server first", "paas join create --role server")
	}
	return e.Because("of the %d remaining voting servers, only %d are up, which is not a quorum", voters, up).
		WithHint("bring the others back first, or remove those that are permanently lost")
}
