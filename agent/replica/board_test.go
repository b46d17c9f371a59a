package replica

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"paas/api/mesh"
	"paas/cluster"
)

func TestBoard(t *testing.T) {
	b := NewBoard(nil, func(mesh.Observed) {}, func(cluster.AllocationID) {})
	put := func(id cluster.AllocationID, s cluster.AllocationState) {
		b.Put(mesh.Observed{ID: id, Observation: cluster.Observation{State: s}})
	}
	put("a-2", cluster.AllocationStarting)
	put("a-1", cluster.AllocationStarting)
	put("a-2", cluster.AllocationHealthy)
	put("a-2", cluster.AllocationHealthy) // no news
	b.Snapshot()                          // must leave the changes for the server
	var got []string
	for _, o := range b.Take() {
		got = append(got, string(o.ID)+" "+o.Observation.State.String())
	}
	if d := cmp.Diff([]string{"a-2 starting", "a-1 starting", "a-2 healthy"}, got); d != "" {
		t.Error(d)
	}
	put("a-1", cluster.AllocationHealthy)
	if all := b.TakeAll(); len(all) != 2 || all[0].ID != "a-1" || len(b.Take()) != 0 {
		t.Errorf("all: %v; what it held is sent again", all)
	}
	b.forget("a-1")
	if _, ok := b.Get("a-1"); ok {
		t.Error("not forgotten")
	}
	for i := range 100 {
		b.Put(mesh.Observed{ID: cluster.AllocationID(fmt.Sprintf("b-%d", i)), Observation: cluster.Observation{State: cluster.AllocationBackoff},
			Log: []string{strings.Repeat("x", maxInitialLogBytes/10)}})
	}
	with := 0
	for _, o := range b.TakeAll() {
		with += len(o.Log)
	}
	if with < 9 || with > 10 || len(b.TakeAll()) != 101 {
		t.Errorf("%d of %d come with their last words: a session may be too big to begin", with, len(b.TakeAll()))
	}
}
