package appcache

import (
	"slices"
	"testing"

	"paas/cluster"
)

func TestLazy(t *testing.T) {
	withApp := func(st *cluster.State, name cluster.AppName, v cluster.ReleaseVersion) *cluster.State {
		d := st.Draft(st.Index() + 1)
		d.PutApp(cluster.App{Name: name, Current: v})
		return d.State()
	}
	older := withApp(withApp(withApp(&cluster.State{}, "changed", 1), "same", 7), "unread", 1)
	newer := withApp(older, "changed", 2)

	var c Lazy[cluster.ReleaseVersion]
	var computed []cluster.AppName
	at := func(st *cluster.State) (expect func(cluster.AppName, cluster.ReleaseVersion)) {
		get := c.At(st, func(_ *cluster.State, app *cluster.App) cluster.ReleaseVersion {
			computed = append(computed, app.Name)
			return app.Current
		})
		return func(name cluster.AppName, want cluster.ReleaseVersion) {
			t.Helper()
			if got := get(st.LookupApp(name)); got != want {
				t.Errorf("%s at index %d: got %d, want %d", name, st.Index(), got, want)
			}
		}
	}
	inOlder := at(older)
	inOlder("changed", 1)
	inOlder("same", 7)
	inNewer := at(newer)
	inNewer("changed", 2)
	inNewer("same", 7)
	if want := []cluster.AppName{"changed", "same", "changed"}; !slices.Equal(computed, want) {
		t.Errorf("computed %v, want %v", computed, want)
	}

	// Slow requests still read the older state.
	inOlder("changed", 1)
	inNewer("changed", 2)
	at(older)("changed", 1)
}
