package server

import (
	"cmp"
	"context"
	"io"
	"runtime"
	"slices"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/recovery"
	"paas/server/fleet"
	"paas/server/network/entry"
	"paas/store"
	"paas/store/codec"
)

// clusterService implements api.ClusterService.
type clusterService struct {
	*control.Plane
	*recovery.Manager // for Backup

	fleet   *fleet.Fleet
	entries *entry.Manager
	cfg     Config
}

// Status implements api.ClusterService.
func (s *clusterService) Status(ctx context.Context) (*api.ClusterStatus, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	set, ports := st.Settings(), s.WebPorts()
	out := &api.ClusterStatus{ID: set.ID, Domain: set.Domain, Version: s.cfg.Version, GoVersion: runtime.Version(), Index: st.Index(),
		HTTPPort: ports.HTTP, HTTPSPort: ports.HTTPS, PlainLoopback: ports.PlainLoopback, EdgeCA: set.EdgeCACertificate,
		FeatureLevel: set.FeatureLevel}
	if id, ok := s.Store.Leader(); ok {
		out.Leader = control.NodeName(st, id)
	}
	out.Members, out.DifferingFlags = s.members(st), s.fleet.DifferingFlags()
	for n := range st.Nodes() {
		out.Nodes++
		if n.State == cluster.NodeUp {
			out.NodesUp++
		}
		if n.Server {
			out.Servers++
		}
		for _, x := range s.fleet.Spaces().Of(n.ID) {
			if x.Level != cluster.SpaceAmple {
				out.LowSpace = append(out.LowSpace, api.NodeSpace{Node: n.Name, Space: x})
			}
		}
	}
	out.Servers = max(out.Servers, 1) // this one, before its agent joined
	actor := rest.ActorFrom(ctx)
	rights := actor.EffectiveRights()
	for app := range st.Apps() {
		if rights.In(app.Name) >= cluster.RoleViewer {
			out.Apps++
		}
	}
	if rights.Role >= cluster.RoleViewer {
		out.Entry = s.entries.Describe(st)
	}
	out.Alerts = control.VisibleAlerts(ctx, st)
	return out, nil
}

// members are the servers, by name.
func (s *clusterService) members(st *cluster.State) []api.ServerStatus {
	leader, _ := s.Store.Leader()
	voting, out := s.Store.Servers(), []api.ServerStatus{}
	for n := range st.Nodes() {
		if !n.Server {
			continue
		}
		out = append(out, api.ServerStatus{ID: n.ID, Name: n.Name, Zone: n.Zone, Address: n.Address, State: s.NodeState(n),
			Leader: n.ID == leader, Voter: voting[n.ID] == store.Voter})
	}
	slices.SortFunc(out, func(a, b api.ServerStatus) int {
		return cmp.Or(cluster.CompareNames(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	return out
}

// Export implements api.ClusterService.
func (s *clusterService) Export(ctx context.Context, w io.Writer) error {
	st, err := s.ReadState(ctx)
	if err != nil {
		return err
	}
	data, err := codec.Export(st)
	if err != nil {
		return err
	}
	_, err = w.Write(data)
	return err
}
