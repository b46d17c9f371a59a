package rehearsal

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"paas/cluster"
	"paas/cluster/format"
	"paas/server/deploy/releaseplan"
)

// diskFactor is the disk space that a copy needs for each byte of data. A migration may rewrite every table.
const diskFactor = 2

// room is what a node has left.
type room struct {
	node                   *cluster.Node
	memoryBytes, diskBytes int64
}

// need is what one container of a rehearsal takes.
type need struct {
	memoryBytes, diskBytes int64
	admits                 func(*cluster.Node) bool
	// avoid is chosen only if no other node has room.
	avoid cluster.NodeID
}

// placeCopies chooses the node of each copy, and checks that a replica fits as well.
func (r *run) placeCopies(ctx context.Context) error {
	var needs []need
	for _, c := range r.copies {
		n := need{memoryBytes: c.plan.MemoryBytes, admits: func(*cluster.Node) bool { return true }}
		if primary := r.State.Member(c.original.Name, c.original.Service.Process()); primary != nil {
			if host, err := r.State.Node(primary.Node); err == nil { // a physical backup suits one architecture
				n.avoid, n.admits = host.ID, func(other *cluster.Node) bool { return other.Arch == host.Arch }
			}
		}
		if size, err := r.config.Databases.SizeOf(ctx, c.original.Name); err != nil {
			r.report.Warn(fmt.Sprintf("the size of %s is unknown, so its copy may not fit on the disk", c.original.Name))
		} else if !c.original.Service.Cache {
			n.diskBytes = diskFactor * size
		}
		needs = append(needs, n)
	}
	nodes, err := place(r.rooms(), append(needs, r.replicaNeed()))
	if err != nil {
		return err
	}
	for i := range r.copies {
		r.copies[i].node = nodes[i]
	}
	return nil
}

// replicaNeed returns the need of the largest of the migration and the replicas, which run one after the other.
func (r *run) replicaNeed() (n need) {
	migration, _ := releaseplan.Migration(r.Release.Processes, r.Release.Declaration)
	n.memoryBytes = r.State.Settings().Reserves(migration).MemoryBytes
	for _, release := range r.releases() {
		n.memoryBytes = max(n.memoryBytes, r.State.Settings().Reserves(release.Processes[servingType(release)]).MemoryBytes)
	}
	p := r.Release.Processes[servingType(r.Release)]
	n.admits = func(node *cluster.Node) bool {
		_, runs := r.Release.ImageFor(node.Arch)
		return runs && p.RefusedBy(node) == nil
	}
	return n
}

// rooms returns the nodes that take new containers.
func (r *run) rooms() (all []room) {
	st := r.Store.State()
	for n := range st.Nodes() {
		if !n.Schedulable() || n.Reserved() {
			continue
		}
		free := room{n, n.MemoryBytes - st.ReservedOn(n.ID).MemoryBytes, math.MaxInt64 / 2}
		for _, s := range r.config.Spaces(n.ID) {
			free.diskBytes = min(free.diskBytes, s.BytesUntilFull())
		}
		all = append(all, free)
	}
	return all
}

// place returns a node for each need, and changes rooms. Its error says how much each node lacks for all needs together.
func place(rooms []room, needs []need) (nodes []cluster.NodeID, err error) {
	noRoom := cluster.Errorf(cluster.KindUnplaceable, "unplaceable", "there is no room for the rehearsal; nothing was changed").
		WithHint("free that much or add a node; see what is in use: paas nodes")
	for _, n := range needs {
		var best *room
		for i := range rooms {
			if n.admits(rooms[i].node) && (best == nil || n.compare(rooms[i], *best) < 0) {
				best = &rooms[i]
			}
		}
		if best == nil {
			return nil, noRoom.Because("no schedulable node suits its architecture and constraints").WithHint("list the nodes: paas nodes")
		}
		best.memoryBytes -= n.memoryBytes
		best.diskBytes -= n.diskBytes
		nodes = append(nodes, best.node.ID)
	}
	var missing []string
	for _, r := range rooms {
		if !slices.Contains(nodes, r.node.ID) {
			continue
		}
		if r.memoryBytes < 0 {
			missing = append(missing, fmt.Sprintf("%s lacks %s of memory", r.node.Name, format.Bytes(-r.memoryBytes)))
		}
		if r.diskBytes < 0 {
			missing = append(missing, fmt.Sprintf("%s lacks %s of disk space", r.node.Name, format.Bytes(-r.diskBytes)))
		}
	}
	if missing != nil {
		return nil, noRoom.Because("%s", strings.Join(missing, "; "))
	}
	return nodes, nil
}

// compare orders rooms by their fitness for n, the best first.
func (n need) compare(a, b room) int {
	lack := func(r room) int64 { return max(0, n.memoryBytes-r.memoryBytes) + max(0, n.diskBytes-r.diskBytes) }
	avoided := func(r room) int {
		if r.node.ID == n.avoid {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(lack(a), lack(b)), avoided(a)-avoided(b), cmp.Compare(b.memoryBytes, a.memoryBytes))
}
