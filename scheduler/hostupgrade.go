package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"paas/cluster"
)

// upgradeShare is the part of a zone's agents that restart at once, as a divisor.
const upgradeShare = 10

// buildsDelay is the time after the start of an upgrade from which new builds no longer delay it, unless there is only one
// node. A busy build node may never be idle.
const buildsDelay = 30 * time.Minute

// UpgradeStep is the next step of a rolling upgrade. The zero value means that it is finished.
type UpgradeStep struct {
	Nodes []*cluster.Node // to restart together
	Wait  string          // why no node may restart now
}

// UpgradeOrder returns the nodes that do not run version, in the order of their upgrade: followers, the leader, and then
// agents zone by zone. The leader is the last server, so that leadership moves only once.
func UpgradeOrder(st *cluster.State, version string, leader cluster.NodeID) (nodes []*cluster.Node) {
	for n := range st.Nodes() {
		if n.Version != version {
			nodes = append(nodes, n)
		}
	}
	rank := func(n *cluster.Node) int {
		switch {
		case n.ID == leader:
			return 1
		case n.Server:
			return 0
		}
		return 2
	}
	slices.SortFunc(nodes, func(a, b *cluster.Node) int {
		return cmp.Or(rank(a)-rank(b), cmp.Compare(a.Zone, b.Zone), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	return nodes
}

// NextUpgradeStep returns the nodes to restart next, given that none is restarting. It skips agents that are down.
func NextUpgradeStep(st *cluster.State, version string, leader cluster.NodeID) UpgradeStep {
	pending := slices.DeleteFunc(UpgradeOrder(st, version, leader), func(n *cluster.Node) bool {
		return !n.Server && n.State != cluster.NodeUp
	})
	if len(pending) == 0 {
		return UpgradeStep{}
	}
	next := pending[:1]
	if !next[0].Server {
		next = agentBatch(st, version, pending)
	}
	if reason := upgradeObstacle(st, next, leader); reason != "" {
		return UpgradeStep{Wait: reason}
	}
	return UpgradeStep{Nodes: next}
}

// upgradeObstacle returns why the next nodes may not restart, or "".
func upgradeObstacle(st *cluster.State, next []*cluster.Node, leader cluster.NodeID) string {
	for n := range st.Nodes() {
		switch {
		case n.Server && n.State != cluster.NodeUp:
			return fmt.Sprintf("server %s is down", n.Name)
		case n.Restart != nil:
			return fmt.Sprintf("node %s is restarting", n.Name)
		}
	}
	for app := range st.Apps() {
		if app.Pair != nil && app.Pair.Phase.ChangesPrimary() {
			return fmt.Sprintf("database %s is failing over", app.Name)
		}
		for b := range st.Builds(app.Name) {
			if u := st.RollingUpgrade(); b.State.Ended() || u != nil && b.CreatedAt.Sub(u.StartedAt) > buildsDelay && st.NodeCount() > 1 {
				continue
			}
			if next[0].ID == leader {
				return fmt.Sprintf("the leader is building %s", app.Name)
			}
			for _, x := range b.Builders {
				if slices.ContainsFunc(next, func(n *cluster.Node) bool { return n.ID == x.Node }) {
					return fmt.Sprintf("node %s is building %s", x.Name, app.Name)
				}
			}
		}
	}
	return ""
}

// agentBatch returns agents from the zone of the first pending one. The first agent of a cluster goes alone. A batch has
// at most one router, and no two nodes with replicas of the same app.
func agentBatch(st *cluster.State, version string, pending []*cluster.Node) (batch []*cluster.Node) {
	zone, inZone, upgraded := pending[0].Zone, 0, 0
	for n := range st.Nodes() {
		if !n.Server && n.Zone == zone {
			inZone++
		}
		if !n.Server && n.Version == version {
			upgraded++
		}
	}
	size := max(1, min(upgraded, inZone/upgradeShare))
	appsOn := map[cluster.NodeID][]cluster.AppName{}
	for a := range st.Allocations() {
		appsOn[a.Node] = append(appsOn[a.Node], a.App)
	}
	affected, router := map[cluster.AppName]bool{}, false
	for _, n := range pending {
		if n.Zone != zone || len(batch) == size {
			break
		}
		if n.Router && router || slices.ContainsFunc(appsOn[n.ID], func(app cluster.AppName) bool { return affected[app] }) {
			continue
		}
		batch, router = append(batch, n), router || n.Router
		for _, app := range appsOn[n.ID] {
			affected[app] = true
		}
	}
	return batch
}
