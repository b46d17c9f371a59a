package simulation

import (
	"bytes"
	"fmt"
	"time"

	"paas/cluster"
	"paas/scheduler"
	"paas/store/codec"
)

// recoveryTime limits the time from the end of the last fault until the cluster has settled. A deployment without room
// fails after cluster.DefaultProgress.
const recoveryTime = 5 * time.Minute

// awaitRecovery waits until the cluster has settled, and compares the servers' states.
func (s *simulation) awaitRecovery() {
	deadline := s.elapsed() + recoveryTime
	for problem := s.unsettled(); problem != ""; problem = s.unsettled() {
		if s.elapsed() > deadline {
			s.failf("recovery: %s after the last fault, %s", recoveryTime, problem)
		}
		s.sleep(500 * time.Millisecond)
	}
	want, err := codec.Export(s.newest)
	s.must(err)
	for _, h := range s.hosts[:servers] {
		st := h.process.server.Store.State()
		s.checkWrites(h.node.Name, st, s.acknowledged)
		s.checkRefused(st)
		got, err := codec.Export(st)
		s.must(err)
		if !bytes.Equal(got, want) {
			s.failf("agreement: the state of %s differs at index %d", h.node.Name, st.Index())
		}
	}
}

// unsettled returns a reason why the cluster has not settled, or "".
func (s *simulation) unsettled() string {
	st, leaders := s.newest, s.leaders()
	if len(leaders) != 1 {
		return fmt.Sprintf("%d servers lead", len(leaders))
	}
	for _, h := range s.hosts {
		if problem := s.unsettledHost(st, h); problem != "" {
			return h.node.Name + " " + problem
		}
	}
	for _, a := range apps {
		record, err := st.App(a.name)
		s.must(err)
		if d := st.ActiveDeployment(a.name); d != nil {
			return fmt.Sprintf("deployment %s of %s is %s", d.ID, a.name, d.State)
		}
		if got, want := len(healthy(st, a.name)), record.Quantity(a.process); got != want {
			return fmt.Sprintf("%s has %d healthy replicas, want %d", a.name, got, want)
		}
	}
	now := time.Now().UTC()
	plan := scheduler.Compute(scheduler.Input{State: st, Routers: leaders[0].fleet.RouterStatuses(), Now: now,
		LeadingSince: s.began.UTC()})
	if !plan.Empty() {
		return fmt.Sprintf("a full pass of the scheduler still plans %+v", plan)
	}
	return ""
}

func (s *simulation) unsettledHost(st *cluster.State, h *host) string {
	if n, err := st.Node(h.node.ID); err != nil || n.State != cluster.NodeUp {
		return "is not up"
	}
	if server := h.process.server; server != nil && server.Store.State().Index() != st.Index() {
		return "has an old state"
	}
	if describeSet(h.assignments) != describeAllocations(st, h) {
		return "has old assignments"
	}
	if h.node.Router && s.describeRoutes(h.routes) != s.describeRoutes(st.Routes()) {
		return "has old routes"
	}
	if h.roster == nil || !sameRoster(*h.roster, *st.Roster()) {
		return "has an old roster"
	}
	for id, c := range h.containers {
		if a, err := st.Allocation(id); err != nil || a.Observed.State != c.observed.State {
			return fmt.Sprintf("has container %s, which is %s, but not in the state", id, c.observed.State)
		}
	}
	return ""
}

func sameRoster(a, b cluster.Roster) bool {
	a.Index = b.Index
	return fmt.Sprint(a) == fmt.Sprint(b)
}
