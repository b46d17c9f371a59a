package observe

import (
	"slices"
	"testing"

	"paas/api/rest"
	"paas/cluster"
)

// Even the name of an app is hidden from users who may not see the app.
func TestChangesListOnlyVisibleApps(t *testing.T) {
	all := []cluster.AppName{"blog", "shop"}
	for name, c := range map[string]struct {
		actor   rest.Actor
		apps    []cluster.AppName
		cluster bool
	}{
		"an admin":               {rest.Actor{Scope: cluster.ScopeAdmin}, all, true},
		"a reader of everything": {rest.Actor{Scope: cluster.ScopeRead}, all, true},
		"a token for one app": {rest.Actor{Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop"}},
			[]cluster.AppName{"shop"}, false},
		"a token for another": {rest.Actor{Scope: cluster.ScopeRead, Apps: []cluster.AppName{"docs"}}, nil, false},
	} {
		got := visibleChanges(cluster.Changes{Index: 7, Cluster: true, Apps: slices.Clone(all)}, c.actor)
		if got.Index != 7 || got.Cluster != c.cluster || !slices.Equal(got.Apps, c.apps) {
			t.Errorf("%s hears %+v, want %v and cluster: %t", name, got, c.apps, c.cluster)
		}
	}
}
