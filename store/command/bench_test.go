package command

import (
	"fmt"
	"testing"

	"paas/cluster"
)

// BenchmarkObserve measures the apply of one observation among many allocations.
func BenchmarkObserve(b *testing.B) {
	d := begin(b).state.Draft(100)
	for i := range 100_000 {
		d.PutAllocation(cluster.Allocation{ID: cluster.AllocationID(fmt.Sprintf("a-%d", i)), App: "blog", Type: "web",
			Slot: i + 1, Attempt: 1, Release: 1, Node: nodeA})
	}
	s := d.State()
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		s, _, _ = Apply(s, uint64(101+i), observe(i, cluster.AllocationID(fmt.Sprintf("a-%d", i%100_000)),
			cluster.Observation{State: cluster.AllocationHealthy, Restarts: i}))
	}
}
