package scheduler

import (
	"cmp"
	"slices"

	"paas/cluster"
)

// BuildNodes returns the nodes among which a build for an architecture is placed; "" is any architecture. These are the
// first of the following groups that has a usable node: labelled build nodes, the leader, other servers, other nodes.
func BuildNodes(s *cluster.State, leader cluster.NodeID, arch string, usable func(*cluster.Node) bool) []cluster.NodeID {
	const labelled, leading, servers, others = 0, 1, 2, 3
	var groups [others + 1][]cluster.NodeID
	if _, err := s.Node(leader); err != nil { // its agent has not registered yet
		groups[leading] = []cluster.NodeID{leader}
	}
	for n := range s.Nodes() {
		if n.BuildMode() == cluster.BuildsOff || arch != "" && n.Arch != "" && n.Arch != arch || !usable(n) {
			continue
		}
		// A node below LevelOrigins would build every app by the first version of the detection.
		open := n.OpenForBuilds() && s.Supports(cluster.LevelBuildNodes) && (n.Supports(cluster.LevelOrigins) || !s.Supports(cluster.LevelOrigins))
		group := others
		switch {
		case open && n.IsBuildNode():
			group = labelled
		case n.ID == leader:
			group = leading
		case !open:
			continue
		case n.Server:
			group = servers
		}
		groups[group] = append(groups[group], n.ID)
	}
	for _, nodes := range groups {
		if len(nodes) > 0 {
			return nodes
		}
	}
	return nil
}

// A QueuedBuild is a build for one architecture that waits for a node, or runs on one.
type QueuedBuild struct {
	// Owner names the builds that count as one for fairness: those of a project, or of an app and its review apps.
	Owner string
	// Review is set for a review app, which waits for all others.
	Review bool
	// Nodes can run the build. Cached have built its app before, the most recent first.
	Nodes, Cached []cluster.NodeID
	// Node runs the build; "" while it waits.
	Node cluster.NodeID
}

// NextBuild returns the index of the build to start and its node, or -1. The queue is in the order of arrival, and each
// node runs at most slots builds. served holds a number for each owner that is higher the later its last build started.
func NextBuild(queue []QueuedBuild, served map[string]int, slots int) (int, cluster.NodeID) {
	load, running := map[cluster.NodeID]int{}, map[string]int{}
	var production, reviews []int
	for i, b := range queue {
		switch {
		case b.Node != "":
			load[b.Node]++
			running[b.Owner]++
		case b.Review:
			reviews = append(reviews, i)
		default:
			production = append(production, i)
		}
	}
	for _, waiting := range [][]int{production, reviews} {
		slices.SortStableFunc(waiting, func(i, j int) int {
			a, b := queue[i].Owner, queue[j].Owner
			return cmp.Or(running[a]-running[b], served[a]-served[b])
		})
		for _, i := range waiting {
			if node := queue[i].freeNode(load, slots); node != "" {
				return i, node
			}
		}
	}
	return -1, ""
}

// freeNode returns a node with a free slot: one with the app's cache, or else the least busy one.
func (b QueuedBuild) freeNode(load map[cluster.NodeID]int, slots int) (best cluster.NodeID) {
	for _, id := range b.Cached {
		if load[id] < slots && slices.Contains(b.Nodes, id) {
			return id
		}
	}
	for _, id := range b.Nodes {
		if load[id] < slots && (best == "" || load[id] < load[best]) {
			best = id
		}
	}
	return best
}

// TestOnNode returns the constraints that put a test step on one node, or nil if it cannot run there.
func TestOnNode(s *cluster.State, id cluster.NodeID) []cluster.Constraint {
	n, err := s.Node(id)
	if err != nil || n.BuildMode() == cluster.BuildsOff {
		return nil
	}
	where := []cluster.Constraint{{Key: "name", Value: n.Name}}
	if n.Reserved() {
		where = append(where, onReservedNodes())
	}
	if !fitsTest(s, where, "") {
		return nil
	}
	return where
}

// TestOnAnyNode returns the constraints of a test step whose image every node can pull. It prefers build nodes, and
// among them the one that has built the image.
func TestOnAnyNode(s *cluster.State, builtOn cluster.NodeID, arch string) []cluster.Constraint {
	if n, err := s.Node(builtOn); err == nil && n.IsBuildNode() {
		if where := TestOnNode(s, builtOn); where != nil && fitsTest(s, where, arch) {
			return where
		}
	}
	for _, mode := range []string{cluster.BuildsOnly, cluster.BuildsOn} {
		if where := []cluster.Constraint{{Key: cluster.LabelBuilds, Value: mode}}; fitsTest(s, where, arch) {
			return where
		}
	}
	return []cluster.Constraint{{Key: cluster.LabelBuilds, Not: true, Value: cluster.BuildsOff}}
}

func fitsTest(s *cluster.State, where []cluster.Constraint, arch string) bool {
	_, err := PickNode(s, cluster.Process{MemoryBytes: cluster.DefaultMemoryBytes, Constraints: where}, arch)
	return err == nil
}

func onReservedNodes() cluster.Constraint {
	return cluster.Constraint{Key: cluster.LabelBuilds, Value: cluster.BuildsOnly}
}

// admitsReserved keeps a process off a node that is reserved for builds, unless its volume is there or it asks for one.
func admitsReserved(h *host, d demand) bool {
	return !h.node.Reserved() || d.pin != "" || slices.Contains(d.where, onReservedNodes())
}
