package whatif

import (
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/store/command"
)

// maxRounds bounds the passes of the scheduler until it places nothing more.
const maxRounds = 10

// Place returns st with all replicas placed that fit, and the replicas that do not. It stops no replica.
func Place(st *cluster.State, now time.Time) (*cluster.State, []cluster.Unplaced) {
	var planner scheduler.Planner
	var plan cluster.Plan
	for range maxRounds {
		if plan = planner.Plan(inputAt(st, now)); len(plan.Place) == 0 {
			break
		}
		st = withPlacements(st, plan.Place, now)
	}
	return st, plan.Unplaced
}

func inputAt(st *cluster.State, now time.Time) scheduler.Input {
	return scheduler.Input{State: st, Now: now, LeadingSince: now}
}

func withPlacements(st *cluster.State, all []cluster.Placement, now time.Time) *cluster.State {
	c := command.ApplyPlan{By: command.By{At: now}, Plan: cluster.Plan{Index: st.Index(), Place: all}}
	st, _, _ = command.Apply(st, st.Index()+1, c) // a refusal returns the same state
	return st
}

// Without returns st just after the leader has declared nodes down.
func Without(st *cluster.State, lost []*cluster.Node, now time.Time) *cluster.State {
	d := st.Draft(st.Index() + 1)
	for _, found := range lost {
		if n := *found; n.State != cluster.NodeDown {
			n.State, n.StateAt = cluster.NodeDown, now.Add(-time.Millisecond) // its slots come before those that never had a replica
			d.PutNode(n)
		}
	}
	return d.State()
}

// Roles counts the voting servers and the routers of a state.
type Roles struct {
	all      api.RolesForecast
	learners []cluster.NodeID
}

// RolesOf returns the Roles of st. learners are the servers that do not vote.
func RolesOf(st *cluster.State, learners []cluster.NodeID) Roles {
	r := Roles{learners: learners}
	var down []*cluster.Node
	for n := range st.Nodes() {
		r.all.Servers += count(r.votes(n))
		r.all.Routers += count(n.Router)
		if n.State == cluster.NodeDown {
			down = append(down, n)
		}
	}
	r.all.ServersLeft, r.all.RoutersLeft = r.all.Servers, r.all.Routers
	r.all = r.Without(down)
	return r
}

// Without returns the counts after the loss of distinct nodes that are up.
func (r Roles) Without(lost []*cluster.Node) api.RolesForecast {
	left := r.all
	for _, n := range lost {
		left.ServersLeft -= count(r.votes(n))
		left.RoutersLeft -= count(n.Router)
	}
	left.Quorum = left.ServersLeft >= cluster.Majority(left.Servers)
	return left
}

func (r Roles) votes(n *cluster.Node) bool { return n.Server && !slices.Contains(r.learners, n.ID) }

func lacksRouters(r api.RolesForecast) bool { return r.Routers > 0 && r.RoutersLeft == 0 }

func count(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
