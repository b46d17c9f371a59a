package simulation

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/store/command"
)

// commit is a command in the Raft log, and the state after it.
type commit struct {
	entry []byte
	state *cluster.State
}

// checkEntry runs whenever a server has applied a command. The first server to do so defines the history.
func (s *simulation) checkEntry(h *host, index uint64, entry []byte, before, after *cluster.State) {
	if first, ok := s.history[index]; ok {
		if !bytes.Equal(first.entry, entry) || first.state.Index() != after.Index() {
			s.failf("agreement: %s applied entry %d differently than another server", h.node.Name, index)
		}
		return
	}
	if before.Index() != s.newest.Index() {
		s.failf("agreement: %s applied entry %d to state %d, not %d", h.node.Name, index, before.Index(), s.newest.Index())
	}
	s.history[index], s.newest = commit{entry, after}, after
	c, err := command.Decode(entry)
	s.must(err)
	text, err := json.Marshal(c)
	s.must(err)
	s.tracef("commit %d (traffic %08x): %T %s", index, s.traffic, c, text)
	s.checkCapacity(after)
	s.checkWrites("the committed state", after, s.acknowledged)
	s.checkRefused(after)
	if plan, ok := c.(command.ApplyPlan); ok {
		s.count["plans"]++
		basis := s.stateAt(plan.Plan.Index)
		s.checkSpread(basis, &plan.Plan)
		s.checkMinimum(basis, after, &plan)
	}
}

func (s *simulation) stateAt(index uint64) *cluster.State {
	c, ok := s.history[index]
	if !ok {
		s.failf("no state with index %d was committed", index)
	}
	return c.state
}

func appNamed(name cluster.AppName) app {
	return apps[slices.IndexFunc(apps, func(a app) bool { return a.name == name })]
}

// reservedBytes returns the memory that replicas hold on each node.
func reservedBytes(st *cluster.State) map[cluster.NodeID]int64 {
	reserved := map[cluster.NodeID]int64{}
	for a := range st.Allocations() {
		if a.Live() {
			reserved[a.Node] += appNamed(a.App).memoryBytes
		}
	}
	return reserved
}

// checkCapacity checks that no node has more memory reserved than it has.
func (s *simulation) checkCapacity(st *cluster.State) {
	reserved := reservedBytes(st)
	for n := range st.Nodes() {
		if reserved[n.ID] > n.MemoryBytes {
			s.failf("capacity: %s has %d MiB reserved of %d", n.Name, reserved[n.ID]>>20, n.MemoryBytes>>20)
		}
	}
}

// checkSpread checks that no placement gives a zone 2 more up-to-date replicas than another zone that is available.
func (s *simulation) checkSpread(st *cluster.State, plan *cluster.Plan) {
	for i, x := range plan.Place {
		zones, applies := s.zoneCounts(st, plan, x)
		if !applies {
			continue
		}
		for _, y := range plan.Place[:i+1] {
			if _, available := zones[s.host(y.Node).node.Zone]; available && y.App == x.App && y.Release == x.Release {
				zones[s.host(y.Node).node.Zone]++
			}
		}
		s.count["placements"]++
		if zone := s.host(x.Node).node.Zone; zones[zone]-slices.Min(slices.Collect(maps.Values(zones))) > 1 {
			s.failf("zone spread: %s/%s.%d is placed in zone %s, which gives %v", x.App, x.Type, x.Slot, zone, zones)
		}
	}
}

// zoneCounts counts the replicas in each available zone that will run next to x. It reports false for the exceptions
// in scheduler/DESIGN.md.
func (s *simulation) zoneCounts(st *cluster.State, plan *cluster.Plan, x cluster.Placement) (map[string]int, bool) {
	app, err := st.App(x.App)
	s.must(err)
	if len(st.AttachedTo(x.App, x.Type)) > 0 {
		return nil, false // it follows its volume
	}
	zones, slots := map[string]int{}, map[int]bool{x.Slot: true}
	for n := range st.Nodes() {
		if n.Schedulable() {
			zones[n.Zone] = 0
		}
	}
	for a := range st.AllocationsOf(x.App) {
		n, err := st.Node(a.Node)
		s.must(err)
		leaves := a.Desired != cluster.DesiredRun || slices.Contains(plan.Drain, a.ID) || slices.Contains(plan.Stop, a.ID)
		current := a.Release == x.Release && a.Generation >= app.Generation[x.Type] && a.Slot <= app.Quantity(x.Type)
		switch _, available := zones[n.Zone]; {
		case leaves && a.Slot == x.Slot && a.Node == x.Node:
			return nil, false // it takes its predecessor's place
		case a.Release == x.Release && a.Observed.State == cluster.AllocationFailed:
			return nil, false // a zone that starts nothing does not count
		case leaves || !current || !a.Live() || n.State == cluster.NodeDown || n.Draining:
		case slots[a.Slot]:
			return nil, false // a move, or a duplicate on a node that has returned
		case available:
			zones[n.Zone]++
			fallthrough
		default:
			slots[a.Slot] = true
		}
	}
	return zones, true
}

// healthy returns the healthy replicas of an app that should run, on nodes that are not down.
func healthy(st *cluster.State, app cluster.AppName) (all []*cluster.Allocation) {
	for a := range st.AllocationsOf(app) {
		n, err := st.Node(a.Node)
		if err == nil && n.State != cluster.NodeDown && a.Desired == cluster.DesiredRun &&
			a.Observed.State == cluster.AllocationHealthy {
			all = append(all, a)
		}
	}
	return all
}

// readyAge is the age at which a healthy replica is ready, even if a router has not acknowledged it.
const readyAge = 11 * time.Second

// checkMinimum checks that a plan does not reduce the healthy replicas below the wanted number. If a node is full, an
// update may go down to half of it.
func (s *simulation) checkMinimum(basis, after *cluster.State, c *command.ApplyPlan) {
	reserved := reservedBytes(after)
	for _, a := range apps {
		record, err := basis.App(a.name)
		if err != nil || len(basis.AttachedTo(a.name, a.process)) > 0 {
			continue // a replica with a volume stops before its successor starts
		}
		ready, left, wanted := 0, 0, record.Quantity(a.process)
		for _, r := range healthy(basis, a.name) {
			if c.At.Sub(r.HealthyAt) >= readyAge {
				ready++
			}
			if !slices.Contains(c.Plan.Drain, r.ID) && !slices.Contains(c.Plan.Stop, r.ID) {
				left++
			}
		}
		floor := min(ready, wanted)
		if slices.ContainsFunc(s.hosts, func(h *host) bool { return reserved[h.node.ID]+a.memoryBytes > h.node.MemoryBytes }) {
			floor = min(ready-1, wanted/2)
		}
		if left < floor {
			s.failf("minimum healthy: a plan leaves %s with %d healthy replicas; %d were ready, and %d are wanted",
				a.name, left, ready, wanted)
		}
	}
}

// checkVolumes checks that a starting container is the only writer of its volumes, on the host that has their data.
func (s *simulation) checkVolumes(h *host, c *container) {
	for _, m := range c.Mounts {
		if last := s.writers[m.Volume]; last.host != nil && last.host != h {
			s.failf("one writer: %s mounts %s on %s, but the data is on %s", c.ID, m.Name, h.node.Name, last.host.node.Name)
		} else if last.host != nil && last.container != c && last.running {
			s.failf("one writer: %s mounts %s while %s is running", c.ID, m.Name, last.ID)
		}
		s.writers[m.Volume] = writer{h, c}
	}
}

// writer is the last container that mounted a volume.
type writer struct {
	host *host
	*container
}

// checkWrites checks that a state has the acknowledged keys.
func (s *simulation) checkWrites(what string, st *cluster.State, keys []string) {
	for _, key := range keys {
		if _, ok := st.File(key); !ok {
			s.failf("lost write: %s was acknowledged, but %s (index %d) lacks it", key, what, st.Index())
		}
	}
}

// checkRefused checks that a state has no write whose error promised that nothing was changed.
func (s *simulation) checkRefused(st *cluster.State) {
	for _, key := range s.refused {
		if _, ok := st.File(key); ok {
			s.failf("refused write: %s is in the state at index %d", key, st.Index())
		}
	}
}

// checkAssignments checks that a node receives the assignments of the state with the same index.
func (s *simulation) checkAssignments(h *host, set *mesh.AssignmentSet) {
	if got, want := describeSet(set), describeAllocations(s.stateAt(set.Index), h); got != want {
		s.failf("assignments: %s received %s at index %d, want %s", h.node.Name, got, set.Index, want)
	}
}

func describeSet(set *mesh.AssignmentSet) string {
	all := map[cluster.AllocationID]cluster.DesiredState{}
	for _, a := range set.Assignments {
		all[a.ID] = a.Desired
	}
	return fmt.Sprint(all)
}

func describeAllocations(st *cluster.State, h *host) string {
	all := map[cluster.AllocationID]cluster.DesiredState{}
	for a := range st.Allocations() {
		if a.Node == h.node.ID {
			all[a.ID] = a.Desired
		}
	}
	return fmt.Sprint(all)
}

// checkRoutes checks that a router receives the routes of the state with the same index.
func (s *simulation) checkRoutes(h *host, table *cluster.RouteTable) {
	if got, want := s.describeRoutes(table), s.describeRoutes(s.stateAt(table.Index).Routes()); got != want {
		s.failf("routes: at index %d %s received\n%s\nwant\n%s", table.Index, h.node.Name, got, want)
	}
}

func (s *simulation) describeRoutes(table *cluster.RouteTable) string {
	if table == nil || len(table.Routes) == 0 {
		return "none"
	}
	text, err := json.Marshal(table.Routes)
	s.must(err)
	return string(text)
}
