package deploy

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/api"
	"paas/api/paging"
	"paas/cluster"
	"paas/internal/testutil/scale"
)

func addBuild(st *cluster.State, app cluster.AppName, state cluster.BuildState, at time.Time) *cluster.State {
	return scale.Change(st, func(d *cluster.Draft) {
		d.PutBuild(cluster.Build{ID: cluster.BuildID(fmt.Sprint("b-", d.NextSequence())), App: app, State: state, CreatedAt: at})
	})
}

func TestCachedBuildListEqualsTheComputedOne(t *testing.T) {
	start, viewer := scale.Unplaced(8), cluster.Rights{Role: cluster.RoleViewer}
	rapid.Check(t, func(t *rapid.T) {
		s, st := &buildListService{}, start
		q := api.BuildQuery{Query: paging.Query{Limit: 2, Search: rapid.SampledFrom([]string{"", "1"}).Draw(t, "search")},
			State: rapid.SampledFrom([][]string{nil, {"failed"}}).Draw(t, "filter")}
		for range 12 {
			app := scale.AppName(rapid.IntRange(0, 2).Draw(t, "app"))
			if old := slices.Collect(st.Builds(app)); len(old) > 1 && rapid.Bool().Draw(t, "remove") {
				st = scale.Change(st, func(d *cluster.Draft) { d.RemoveBuild(old[0]) })
			} else {
				st = addBuild(st, app, rapid.SampledFrom([]cluster.BuildState{cluster.BuildRunning, cluster.BuildFailed}).Draw(t, "state"),
					scale.Now().Add(time.Duration(rapid.IntRange(0, 3).Draw(t, "time"))))
			}
			var all []cluster.Build
			for app := range st.Apps() {
				for b := range st.Builds(app.Name) {
					all = append(all, *b)
				}
			}
			want, _ := q.Select(all)
			if got, err := s.list(st, viewer, q); err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("got %+v, %v; want %+v", got, err, want)
			}
			q.Cursor = want.Next
		}
	})
}

// BenchmarkScaleListBuilds lists the newest 25 builds of all apps after one was added.
func BenchmarkScaleListBuilds(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		s, st := &buildListService{}, scale.InUse(size)
		list := func() {
			p, err := s.list(st, cluster.Rights{Role: cluster.RoleViewer}, api.BuildQuery{Query: paging.Query{Limit: 25}})
			if err != nil || len(p.Items) != 25 {
				b.Fatal(p, err)
			}
		}
		list()
		scale.MeasureAfter(b, func() { st = addBuild(st, scale.AppName(0), cluster.BuildRunning, scale.Now()) }, list)
	})
}
