package whatif

import (
	"cmp"
	"maps"
	"slices"

	"paas/cluster"
	"paas/scheduler"
)

// maxTrials bounds the plans in the search for the worst node or zone. With more candidates, those that are provably
// harmless are skipped, and the riskiest of the others are tried.
const maxTrials = 24

// candidate is a node or a zone, with an estimate of the harm of its loss.
type candidate struct {
	title string
	nodes []*cluster.Node
	// vital is set if the quorum or the last router is lost, and tight unless the other nodes provably have room.
	vital, tight bool
	// pinned estimates the apps that depend on its volumes.
	pinned        int
	reservedBytes int64
}

// candidates returns the losses of a kind to try, the riskiest first, and the number of others that may do harm.
// A cluster with one zone has no candidates for cluster.LossZone.
func (b *baseline) candidates(kind cluster.LossKind) (try []*candidate, untried int) {
	groups := b.group(kind)
	if kind == cluster.LossZone && len(groups) < 2 {
		return nil, 0
	}
	var replaceable map[cluster.NodeID]bool
	if kind == cluster.LossNode && len(groups) > maxTrials {
		replaceable = scheduler.Replaceable(b.st)
	}
	risky := 0
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		c := groups[key]
		left := b.roles.Without(c.nodes)
		c.vital, c.tight = !left.Quorum || lacksRouters(left), !replaceable[c.nodes[0].ID] || b.hostsUnplaced(c.nodes[0])
		c.pinned = b.pinnedTo(c.nodes)
		for _, n := range c.nodes {
			if len(groups) > maxTrials {
				c.reservedBytes += b.st.ClaimedOn(n.ID).MemoryBytes
			}
		}
		risky += count(c.vital || c.tight || c.pinned > 0)
		try = append(try, c)
	}
	slices.SortStableFunc(try, func(x, y *candidate) int {
		return cmp.Or(count(y.vital)-count(x.vital), y.pinned-x.pinned, count(y.tight)-count(x.tight),
			cmp.Compare(y.reservedBytes, x.reservedBytes), cluster.CompareNames(x.title, y.title))
	})
	return try[:min(len(try), max(1, risky), maxTrials)], max(0, risky-maxTrials)
}

// group returns the nodes that are up, by ID or by zone.
func (b *baseline) group(kind cluster.LossKind) map[string]*candidate {
	groups := map[string]*candidate{}
	for n := range b.st.Nodes() {
		if n.State == cluster.NodeDown {
			continue
		}
		key, name := string(n.ID), n.Name
		if kind == cluster.LossZone {
			key, name = n.Zone, n.Zone
		}
		if groups[key] == nil {
			groups[key] = &candidate{title: string(kind) + " " + name}
		}
		groups[key].nodes = append(groups[key].nodes, n)
	}
	return groups
}

// hostsUnplaced reports whether n has a replica of a process type that already lacks some.
func (b *baseline) hostsUnplaced(n *cluster.Node) bool {
	return len(b.unplaced) > 0 && slices.ContainsFunc(b.st.AllocationsOn(n.ID), func(a *cluster.Allocation) bool {
		_, lacks := b.unplaced[process{a.App, a.Type}]
		return lacks
	})
}

// pinnedTo counts the permanent apps with a volume on nodes that no standby replaces, and the apps that link to them.
func (b *baseline) pinnedTo(nodes []*cluster.Node) (apps int) {
	l := &loss{baseline: b, lost: map[cluster.NodeID]bool{}, left: b.roles.Without(nodes)}
	for _, n := range nodes {
		l.lost[n.ID] = true
	}
	for _, n := range nodes {
		for _, v := range b.volumes[n.ID] {
			apps += len(v.Guests)
			x := impact{app: b.st.LookupApp(v.App)}
			if x.app == nil || b.st.Temporary(x.app) || !b.active(x.app) {
				continue
			}
			x.Name = v.App
			if x.app.Service != nil {
				l.judgeDatabase(&x)
			}
			if x.app.Service == nil || x.Effect.Lasts() {
				apps += 1 + len(b.users[v.App])
			}
		}
	}
	return apps
}

// worstLoss returns the most harmful loss of a kind, or nil if there is no candidate.
func (b *baseline) worstLoss(kind cluster.LossKind) (worst *loss) {
	try, untried := b.candidates(kind)
	for _, c := range try {
		if l := b.lose(c.title, c.nodes); worst == nil || slices.Compare(l.severity(), worst.severity()) > 0 {
			worst, l.worst, l.untried = l, kind, untried
		}
	}
	return worst
}

// Verdict tells which single losses a cluster survives.
type Verdict struct {
	Survives []cluster.LossKind
	// Empty is set if no replica runs, and Incomplete if some lack a node already. Such a cluster has less to lose.
	Empty, Incomplete bool
}

// minServers is the smallest number of servers that keeps a quorum after a loss.
const minServers = 3

// Judge returns the Verdict for the cluster without its temporary apps. It stops at the first harmful loss of each
// kind, and does not run the scheduler with fewer than 3 servers.
func Judge(in Input) (v Verdict) {
	if len(slices.Collect(in.State.Servers())) < minServers {
		return v
	}
	d := in.State.Draft(in.State.Index() + 1)
	for app := range in.State.Apps() {
		if in.State.Temporary(app) {
			d.RemoveApp(app.Name)
		}
	}
	in.State, v.Empty = d.State(), true
	b := newBaseline(in, nil)
	for _, slots := range b.slots {
		v.Empty, v.Incomplete = v.Empty && len(slots) == 0, v.Incomplete || slices.Contains(slots, "")
	}
	for _, kind := range cluster.LossKinds() {
		try, _ := b.candidates(kind)
		if len(try) > 0 && !slices.ContainsFunc(try, func(c *candidate) bool { return !b.lose(c.title, c.nodes).survives() }) {
			v.Survives = append(v.Survives, kind)
		}
	}
	return v
}
