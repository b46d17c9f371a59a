package command

import (
	"testing"

	"paas/cluster"
)

func TestSecretsLiveAsLongAsTheDataOfTheirProject(t *testing.T) {
	r := withApp(t)
	r.forceLevel(cluster.LevelProjects)
	r.must(JoinProject{By: by(2), App: "blog",
		Member: cluster.ProjectMember{Name: "shop", Service: "web", Generated: map[string]cluster.Secret{"KEY": sealed("v")}}},
		CreateVolume{By: by(2), App: "blog", Name: "data"}, KeepArchive{By: by(2), ID: "0123456789abcdef", App: "blog", Volume: "data"})
	if _, exists := r.state.Project("shop"); exists {
		t.Fatal("older servers could not read the record")
	}
	r.forceLevel(cluster.LevelDataOwners)
	r.destroyFully(by(3), "blog")
	for _, remove := range []Command{DestroyVolume{By: by(4), App: "blog", Name: "data"}, RemoveArchive{By: by(5), ID: "0123456789abcdef"}} {
		if p, _ := r.state.Snapshot().State().Project("shop"); p.Secrets["KEY"].SealedFor != "blog" {
			t.Fatalf("before %T, the project is %+v", remove, p)
		}
		r.must(remove)
	}
	if p, exists := r.state.Project("shop"); exists {
		t.Errorf("the project has outlived its data: %+v", p)
	}
}
