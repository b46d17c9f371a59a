package command

import (
	"fmt"
	"testing"

	"paas/cluster"
)

func drain(name cluster.DrainName, app cluster.AppName) cluster.Drain {
	return cluster.Drain{Name: name, App: app, Sources: []cluster.LogSource{cluster.LogSourceApp},
		Address: "https://logs.example.com", Target: sealed("target")}
}

func TestDrainsAreMadeOnceAndGoWithTheirApp(t *testing.T) {
	r := newReplica(t)
	r.must(bootstrapCommand(), CreateApp{By: by(0), Name: "blog"}, AddDrain{By: by(1), Drain: drain("all", "")},
		AddDrain{By: by(1), Drain: drain("blog", "blog")})
	r.refuse(AddDrain{By: by(2), Drain: drain("blog", "")}, cluster.KindConflict, "drain_name")
	r.refuse(AddDrain{By: by(2), Drain: drain("shop", "shop")}, cluster.KindNotFound, "app")
	r.refuse(AddDrain{By: by(2), Drain: drain("No", "")}, cluster.KindInvalid, "drain_name")
	r.refuse(RemoveDrain{By: by(2), Name: "none"}, cluster.KindNotFound, "drain")
	for i := range cluster.MaxDrains - 1 {
		r.must(AddDrain{By: by(3), Drain: drain(cluster.DrainName(fmt.Sprint("more-", i)), "blog")})
	}
	r.refuse(AddDrain{By: by(4), Drain: drain("too-many", "blog")}, cluster.KindConflict, "drains")

	again := r.state.Snapshot().State()
	if d, err := again.Drain("blog"); err != nil || d.CreatedBy != by(1).Actor || !d.CreatedAt.Equal(by(1).At) {
		t.Errorf("after a snapshot: %+v, %v", d, err)
	}
	r.must(DestroyApp{By: by(5), Name: "blog"}, ApplyPlan{By: by(6), Plan: cluster.Plan{RemoveApps: []cluster.AppName{"blog"}}})
	var left []cluster.DrainName
	for d := range r.state.Drains() {
		left = append(left, d.Name)
	}
	if len(left) != 1 || left[0] != "all" {
		t.Errorf("drains %v are left, want that of the cluster", left)
	}
	r.must(RemoveDrain{By: by(7), Name: "all"})
}
