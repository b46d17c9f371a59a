package scheduler

import (
	"testing"

	"paas/cluster"
	"paas/internal/testutil/scale"
)

func scaleInput(st *cluster.State) Input {
	return Input{State: st, Routers: scale.Acknowledged(st), Now: scale.Now(), LeadingSince: scale.Created()}
}

// measurePlan measures the plan for changed, by a Planner that has seen st last. It returns the last plan.
func measurePlan(b *testing.B, st, changed *cluster.State) (plan cluster.Plan) {
	var p Planner
	before, after := scaleInput(st), scaleInput(changed)
	each := scale.MeasureAfter(b, func() { p.Plan(before) }, func() { plan = p.Plan(after) })
	b.ReportMetric(float64(len(plan.Place)), "placements")
	b.ReportMetric(float64(len(plan.Place))/each.Seconds(), "placements/cpu-s")
	return plan
}

func wantPlacements(b *testing.B, plan cluster.Plan, want int) {
	if len(plan.Place) != want {
		b.Errorf("%d placements, want %d", len(plan.Place), want)
	}
}

func BenchmarkScalePlanLostNode(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		st := scale.InUse(size)
		lost := scale.SetNodeState(st, cluster.NodeDown, func(n *cluster.Node) bool { return n.ID == scale.NodeID(int(size)-1) })
		wantPlacements(b, measurePlan(b, st, lost), scale.ReplicasPerNode)
	})
}

func BenchmarkScalePlanLostZone(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		st := scale.InUse(size)
		lost := scale.SetNodeState(st, cluster.NodeDown, func(n *cluster.Node) bool { return n.Zone == "e" })
		wantPlacements(b, measurePlan(b, st, lost), size.Replicas()/scale.Zones)
	})
}

func BenchmarkScalePlanLostZoneGrowth(b *testing.B) {
	scale.Growth(b, func(size scale.Size) (prepare, op func()) {
		st := scale.InUse(size)
		lost := scale.SetNodeState(st, cluster.NodeDown, func(n *cluster.Node) bool { return n.Zone == "e" })
		var p Planner
		before, after := scaleInput(st), scaleInput(lost)
		return func() { p.Plan(before) }, func() { p.Plan(after) }
	})
}

func BenchmarkScalePlanColdGrowth(b *testing.B) {
	scale.Growth(b, func(size scale.Size) (prepare, op func()) {
		in := scaleInput(scale.Unplaced(size))
		return func() {}, func() { Compute(in) }
	})
}

// BenchmarkScalePlanCold places all replicas of an empty cluster.
func BenchmarkScalePlanCold(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		in := scaleInput(scale.Unplaced(size))
		var plan cluster.Plan
		each := scale.Measure(b, func() { plan = Compute(in) })
		b.ReportMetric(float64(len(plan.Place))/each.Seconds(), "placements/cpu-s")
		wantPlacements(b, plan, size.Replicas())
	})
}

// withEmptyZone returns a cluster in which the replicas of the last zone run in the others.
func withEmptyZone(size scale.Size) *cluster.State {
	return scale.Change(scale.Settled(size), func(d *cluster.Draft) {
		for n := scale.Zones - 1; n < size.Replicas(); n += scale.Zones {
			found, _ := d.State().Allocation(scale.AllocationID(n))
			a := *found
			a.Node = scale.NodeID((n + scale.ReplicasPerApp + 1 + n/scale.Zones%4) % int(size))
			d.PutAllocation(a)
		}
	})
}

// BenchmarkScalePlanZoneBack measures the first moves to a zone whose replicas all run elsewhere.
func BenchmarkScalePlanZoneBack(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		st := withEmptyZone(size)
		if plan := measurePlan(b, st, st); len(plan.Place) < size.Apps()/2 {
			b.Errorf("only %d moves", len(plan.Place))
		}
	})
}

func BenchmarkScalePlanZoneBackGrowth(b *testing.B) {
	scale.Growth(b, func(size scale.Size) (prepare, op func()) {
		var p Planner
		in := scaleInput(withEmptyZone(size))
		p.Plan(in)
		return func() {}, func() { p.Plan(in) }
	})
}

// BenchmarkScalePlanFull measures a pass in which each app lacks a replica, and no node has room.
func BenchmarkScalePlanFull(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		st := scale.Change(scale.Settled(size), func(d *cluster.Draft) {
			for i := range int(size) {
				n := scale.Node(i)
				n.MemoryBytes = d.State().ReservedOn(n.ID).MemoryBytes
				d.PutNode(n)
			}
			for found := range d.State().Apps() {
				app := *found
				app.Formation = cluster.CloneConfig(app.Formation)
				app.Formation["web"]++
				d.PutApp(app)
			}
		})
		if plan := measurePlan(b, st, st); len(plan.Unplaced) != size.Apps() {
			b.Errorf("%d unplaced replicas, want %d", len(plan.Unplaced), size.Apps())
		}
	})
}
