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

func TestARunningDockerfileGainsAnArchitectureOnlyOnRequest(t *testing.T) {
	for _, c := range []struct{ method, label, constraint, want string }{
		{"dockerfile", "", "zone!=x", "[amd64]"},
		{"dockerfile", "on", "zone!=x", "[amd64 arm64]"},
		{"dockerfile", "", "arch=arm64", "[arm64]"},
		{"go", "", "zone!=x", "[amd64 arm64]"},
	} {
		snapshot := cluster.Snapshot{Settings: cluster.Settings{FeatureLevel: cluster.FeatureLevel},
			Nodes:    []cluster.Node{{ID: "a", Apps: true, Arch: "amd64"}, {ID: "b", Apps: true, Arch: "arm64", Labels: map[string]string{"builds": c.label}}},
			Apps:     []cluster.App{{Name: "blog", Current: 1}},
			Releases: []cluster.Release{{App: "blog", Version: 1, Image: cluster.Image{Arch: "amd64"}, Origin: &cluster.Origin{Method: c.method}}}}
		source, err := detect.Read(fstest.MapFS{"paas.toml": {Data: fmt.Appendf(nil, "[process.web]\nconstraints = [%q]\n", c.constraint)}})
		if got := fmt.Sprint(BuildArchitectures(snapshot.State(), &snapshot.Apps[0], source, nil)); err != nil || got != c.want {
			t.Errorf("%+v: got %s, %v", c, got, err)
		}
	}
}
