package scheduler

import (
	"slices"
	"time"

	"paas/cluster"
)

// Avoidance is a node that did not start a replica, and is therefore the last choice for its process type.
type Avoidance struct {
	Node *cluster.Node
	Type cluster.ProcessType
	// ZoneEmpty is set if the node's zone has no replica of the type, while another zone has several.
	ZoneEmpty bool
	// Until is when the node is tried again. It is zero if that waits for the node to give the replica up.
	Until time.Time
}

// Avoided returns the nodes that the scheduler avoids for the replicas of app.
func Avoided(s *cluster.State, app *cluster.App, now time.Time) (all []Avoidance) {
	if !slices.ContainsFunc(slices.Collect(s.ReplicasOf(app.Name)), withdrawnBeforeStart) {
		return nil // the usual case needs no index of all nodes
	}
	p := &pass{state: s, world: newWorld(s), now: now}
	v, ok := p.view(app)
	if !ok {
		return nil
	}
	for _, g := range v.groups {
		withdrawn := map[cluster.NodeID]time.Time{}
		for _, r := range g.replicas {
			if r.balks && withdrawnBeforeStart(r.a) {
				withdrawn[r.a.Node] = cluster.Later(withdrawn[r.a.Node], r.a.DesiredAt)
			}
		}
		for _, id := range sortedKeys(withdrawn) {
			if g.retriesOn(id, withdrawn[id]) {
				continue
			}
			x := Avoidance{Node: p.world.node(id), Type: g.typ}
			if until := withdrawn[id].Add(balkMemory); until.After(now) {
				x.Until = until
			}
			x.ZoneEmpty = g.skipsZone(x.Node.Zone)
			all = append(all, x)
		}
	}
	return all
}

func withdrawnBeforeStart(a *cluster.Allocation) bool {
	return a.Desired != cluster.DesiredRun && a.Observed.StartedAt.IsZero()
}

// retriesOn reports whether a node has received another replica since a time, as it does if no other node has room.
func (g *group) retriesOn(id cluster.NodeID, since time.Time) bool {
	return slices.ContainsFunc(g.replicas, func(r *replica) bool {
		return r.a.Node == id && r.running() && !r.a.CreatedAt.Before(since)
	})
}

// skipsZone reports whether a zone has no replica, although another has several.
func (g *group) skipsZone(zone string) bool {
	counts, most := map[string]int{}, 0
	for _, r := range g.replicas {
		if r.running() && !r.lost() && !r.balks {
			counts[r.node.Zone]++
			most = max(most, counts[r.node.Zone])
		}
	}
	return counts[zone] == 0 && most > 1
}
