package appcache

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

func TestCachedValuesEqualComputedOnes(t *testing.T) {
	describe := func(st *cluster.State, app *cluster.App) (string, bool) {
		return fmt.Sprint(app.Name, app.Current, len(slices.Collect(st.Builds(app.Name)))), app.Current > 0
	}
	rapid.Check(t, func(t *rapid.T) {
		calls, st := 0, &cluster.State{}
		c := New(func(st *cluster.State, app *cluster.App) (string, bool) { calls++; return describe(st, app) })
		for i := range 20 {
			name := rapid.SampledFrom([]cluster.AppName{"a", "a-b", "ab", "b"}).Draw(t, "app")
			d := st.Draft(st.Index() + 1)
			switch n := rapid.IntRange(0, 4).Draw(t, "change"); n {
			case 3:
				d.PutBuild(cluster.Build{ID: cluster.BuildID(fmt.Sprint("b-", i)), App: name})
			case 4:
				d.RemoveApp(name)
			default:
				d.PutApp(cluster.App{Name: name, Current: cluster.ReleaseVersion(n)})
			}
			st, calls = d.State(), 0
			var want []string
			for app := range st.Apps() {
				if text, ok := describe(st, app); ok {
					want = append(want, text)
				}
			}
			if got := slices.Collect(c.Values(st)); !slices.Equal(got, want) || calls > 1 {
				t.Fatalf("got %q after %d computations, want %q after at most one", got, calls, want)
			}
		}
	})
}
