package fleet

import (
	"context"
	"time"

	"paas/api"
	"paas/api/paging"
	"paas/cluster"
)

// nodeListService implements api.NodeListService.
type nodeListService struct {
	*nodeService
	reserved nodeTotals
}

func (s *nodeListService) ListNodes(ctx context.Context, q api.NodeQuery) (p paging.Page[api.NodeInfo], err error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return p, err
	}
	return s.list(st, q)
}

func (s *nodeListService) list(st *cluster.State, q api.NodeQuery) (paging.Page[api.NodeInfo], error) {
	hosting := map[cluster.NodeID]bool{}
	if q.App != "" {
		for a := range st.AllocationsOf(q.App) {
			hosting[a.Node] = hosting[a.Node] || a.Live()
		}
	}
	filter := q.Filter()
	nodes, err := paging.Select("nodes", q.Query, func(yield func(paging.Key, *cluster.Node) bool) {
		for n := range st.Nodes() {
			state := n.State
			if len(q.State) > 0 {
				state = s.NodeState(n)
			}
			if key, ok := filter(n, state); ok && (q.App == "" || hosting[n.ID]) && !yield(key, n) {
				return
			}
		}
	})
	p := paging.Map(nodes, s.info)
	s.reserved.read(st, func(totals map[cluster.NodeID]nodeTotal) {
		for i := range p.Items {
			totals[p.Items[i].ID].copyTo(&p.Items[i])
		}
	})
	if q.Usage {
		for i, n := range nodes.Items {
			p.Items[i].Usage = s.usage(st, n)
		}
	}
	return p, err
}

func (s *nodeListService) usage(st *cluster.State, n *cluster.Node) *api.NodeUsage {
	load, _ := s.fleet.loads.hostUsage(n, time.Now())
	u := &api.NodeUsage{CPUPercent: load.CPUPercent, MemoryPercent: load.MemoryPercent}
	for _, a := range st.AllocationsOn(n.ID) {
		if a.Live() {
			u.Replicas = append(u.Replicas, api.ReplicaName{App: a.App, Instance: a.Instance()})
		}
	}
	return u
}

func (s *nodeListService) Zones(ctx context.Context) ([]api.ZoneInfo, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	return s.zones(st), nil
}

func (s *nodeListService) zones(st *cluster.State) []api.ZoneInfo {
	sums, now := api.ZoneSums{}, time.Now()
	s.reserved.read(st, func(totals map[cluster.NodeID]nodeTotal) {
		for n := range st.Nodes() {
			info := api.NodeInfo{Node: *n}
			info.State = s.NodeState(n)
			totals[n.ID].copyTo(&info)
			load, _ := s.fleet.loads.hostUsage(n, now)
			sums.Add(&info, load.MemoryPercent)
		}
	})
	return sums.Sorted()
}
