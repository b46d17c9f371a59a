package pipeline

import (
	"testing"

	"paas/cluster"
)

// Releases of earlier versions do not record their source.
func TestSourceOfReleasesOfEarlierVersions(t *testing.T) {
	const commit = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
	st := (&cluster.Snapshot{
		Apps: []cluster.App{{Name: "blog"}},
		Releases: []cluster.Release{{App: "blog", Version: 1, Build: "b-1", Commit: commit},
			{App: "blog", Version: 2, Build: "b-1", Commit: commit},
			{App: "blog", Version: 3, Build: "b-2", Commit: commit}, {App: "blog", Version: 4, Build: "b-3"}, {App: "blog",
				Version: 5, Build: "b-4"}},
		Builds: []cluster.Build{{ID: "b-1", App: "blog", Method: "go", Reason: "go.mod"},
			{ID: "b-2", App: "blog", Method: "go", Reason: "go.mod"},
			{ID: "b-3", App: "blog", Method: "image", Reason: "nginx:1"}, {ID: "b-4", App: "blog", Method: "image",
				Reason: "paas.toml names nginx:1"}},
		Deployments: []cluster.Deployment{{ID: "d-1", App: "blog", Release: 1,
			Push: &cluster.RefMove{Name: "refs/heads/main", New: commit}}, {ID: "d-2", App: "blog", Release: 2}},
	}).State()
	for version, want := range map[cluster.ReleaseVersion]struct {
		pushed   bool
		prebuilt string
	}{1: {true, ""}, 2: {true, ""}, 3: {false, ""}, 4: {false, "nginx:1"}, 5: {false, ""}} {
		rel, err := st.Release("blog", version)
		if err != nil {
			t.Fatal(err)
		}
		if pushed, prebuilt := keptSource(st, rel); pushed != want.pushed || prebuilt != want.prebuilt {
			t.Errorf("%s: pushed %t, image %q", version, pushed, prebuilt)
		}
	}
}
