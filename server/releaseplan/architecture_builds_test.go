package releaseplan

import (
	"fmt"
	"testing"
	"testing/fstest"

	"paas/builder/detect"
	"paas/cluster"
)

func TestASourceIsBuiltOnlyForNodesThatMayRunIt(t *testing.T) {
	snapshot := cluster.Snapshot{Settings: cluster.Settings{FeatureLevel: cluster.FeatureLevel}, Nodes: []cluster.Node{
		{ID: "a", Apps: true, Arch: "amd64"},
		{ID: "b", Apps: true, Arch: "arm64", Labels: map[string]string{"disk": "ssd"}},
		{ID: "c", Apps: true, Arch: "riscv64", Labels: map[string]string{"builds": "only"}},
	}}
	for _, c := range []struct{ procfile, constraint, want string }{
		{"web: serve", "zone!=x", "[amd64 arm64]"},
		{"web: serve\nrelease: migrate", "arch=amd64", "[amd64]"},
		{"web: serve", "disk=ssd", "[arm64]"},
		{"web: serve\nworker: work", "disk=ssd", "[amd64 arm64]"},
	} {
		source, err := detect.Read(fstest.MapFS{"Procfile": {Data: []byte(c.procfile)},
			"paas.toml": {Data: fmt.Appendf(nil, "[process.web]\nconstraints = [%q]\n", c.constraint)}})
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(BuildArchitectures(snapshot.State(), &cluster.App{Name: "blog"}, source, nil)); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
