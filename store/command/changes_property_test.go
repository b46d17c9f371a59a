package command

import (
	"iter"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

// Dashboard streams and per-app loops rely on ChangesBetween, for states that are any number of commands apart.
func TestChangedAppsEqualAScan(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := begin(t)
		g := &commands{t: rt, now: 10}
		states := []*cluster.State{r.state}
		for range rapid.IntRange(1, 40).Draw(rt, "commands") {
			_, _ = r.try(g.draw()) // a refused command must cause no change
			old := states[rapid.IntRange(0, len(states)-1).Draw(rt, "since")]
			states = append(states, r.state)
			var want []cluster.AppName
			for _, name := range append(ownersIn(old), ownersIn(r.state)...) {
				if !slices.Equal(recordsOfApp(old, name), recordsOfApp(r.state, name)) {
					want = append(want, name)
				}
			}
			slices.Sort(want)
			want = slices.Compact(want)
			if got := cluster.ChangesBetween(old, r.state).Apps; !slices.Equal(got, want) {
				rt.Fatalf("changed apps: %v, want %v", got, want)
			}
		}
	})
}

// ownersIn returns the names of all apps, including destroyed ones whose volumes remain.
func ownersIn(st *cluster.State) (names []cluster.AppName) {
	for app := range st.Apps() {
		names = append(names, app.Name)
	}
	for v := range st.Volumes() {
		if v.App != "" { // an orphaned volume has no owner
			names = append(append(names, v.App), v.Guests...)
		}
	}
	for l := range st.RegistryLogins() {
		if l.App != "" { // a login can precede its app
			names = append(names, l.App)
		}
	}
	return names
}

// recordsOfApp returns pointers to all records of an app, and which of its nodes are lost. Records are immutable,
// so a write changes the pointer.
func recordsOfApp(st *cluster.State, name cluster.AppName) []any {
	app, _ := st.App(name) // nil if there is none
	all := []any{app, st.Repository(name)}
	all = appendRecords(all, st.Releases(name))
	all = appendRecords(all, st.Builds(name))
	all = appendRecords(all, st.Deployments(name))
	for a := range st.AllocationsOf(name) {
		all = append(all, a, st.NodeLost(a.Node))
	}
	all = appendRecords(all, st.DomainsOf(name))
	all = appendRecords(all, st.RegistryLoginsOf(name))
	for v := range st.Volumes() {
		if v.App == name || slices.Contains(v.Guests, name) {
			all = append(all, v)
		}
	}
	return all
}

func appendRecords[T any](all []any, records iter.Seq[*T]) []any {
	for r := range records {
		all = append(all, r)
	}
	return all
}
