package store

import (
	"testing"

	"paas/cluster"
	"paas/internal/testutil/await"
)

func TestAppChangedIgnoresOtherApps(t *testing.T) {
	v := newView(nil)
	write := func(app cluster.AppName) {
		d := v.state().Draft(v.state().Index() + 1)
		d.PutAllocation(cluster.Allocation{ID: cluster.AllocationID("a-" + app), App: app})
		v.publish(d.State())
	}
	closed := func(c <-chan struct{}) bool {
		return await.Closed(c)
	}
	first := v.state()
	waiting := v.appChanged(first, "blog")
	write("shop")
	if closed(waiting) || closed(v.appChanged(first, "blog")) {
		t.Error("a change of shop woke those who wait for blog")
	}
	write("blog")
	if !closed(waiting) || !closed(v.appChanged(first, "blog")) {
		t.Error("a change of blog was missed")
	}
	if closed(v.appChanged(v.state(), "blog")) {
		t.Error("the newest state counts as changed")
	}
}
