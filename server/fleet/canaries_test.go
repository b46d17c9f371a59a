package fleet

import (
	"testing"

	"paas/cluster"
)

func TestCanariesSumAllRouters(t *testing.T) {
	d := (&cluster.State{}).Draft(1)
	d.PutApp(cluster.App{Name: "blog", Canary: &cluster.Canary{Release: 2, Percent: 10}})
	st := d.State()
	c := newCanaries()
	says := func(node cluster.NodeID, v cluster.ReleaseVersion, fresh, failed, old uint64) {
		c.record(node, []cluster.Comparison{{App: "blog", Release: v, New: cluster.ResponseStats{Requests: fresh, Failed: failed},
			Old: cluster.ResponseStats{Requests: old}}})
	}
	want := func(what string, fresh, failed, old uint64) {
		t.Helper()
		if got := c.Totals(st)["blog"]; got.New.Requests != fresh || got.New.Failed != failed || got.Old.Requests != old {
			t.Errorf("%s: %d new ones of which %d failed, and %d old ones; want %d, %d, %d", what, got.New.Requests,
				got.New.Failed, got.Old.Requests, fresh, failed, old)
		}
	}
	says("a", 2, 5, 1, 50)
	says("a", 2, 10, 2, 90)
	want("a router tells all since the beginning", 10, 2, 90)
	says("b", 2, 1, 0, 10)
	want("two routers", 11, 2, 100)
	says("a", 2, 1, 1, 5)
	want("one that began anew", 12, 3, 105)
	says("b", 1, 70, 70, 70)
	want("news of an older canary", 11, 3, 95)
	c.forget()
	says("a", 2, 20, 3, 200)
	want("a new leader", 20, 3, 200)
	d = st.Draft(2)
	d.PutApp(cluster.App{Name: "blog"})
	c.Totals(d.State())
	if len(c.apps) != 0 {
		t.Error("what was seen of a canary outlives it")
	}
}
