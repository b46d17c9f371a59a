package deploy

import (
	"strings"
	"testing"

	"paas/builder"
	"paas/cluster"
	"paas/server/control"
)

func TestPromotionComparesEmbeddedValues(t *testing.T) {
	type config = map[string]cluster.Redacted
	for name, c := range map[string]struct {
		made          builder.Result
		built, target config
		refused       string
	}{
		"same value":      {builder.Result{Bundled: true}, config{"VITE_API": "a", "KEY": "1"}, config{"VITE_API": "a", "KEY": "2"}, ""},
		"other value":     {builder.Result{Bundled: true}, config{"VITE_API": "a"}, config{"VITE_API": "b"}, "for VITE_API,"},
		"only in source":  {builder.Result{Bundled: true}, config{"VITE_API": "a"}, nil, "VITE_API"},
		"only in target":  {builder.Result{Bundled: true}, nil, config{"VITE_API": "b"}, "VITE_API"},
		"no bundler":      {builder.Result{}, config{"PUBLIC_URL": "a"}, config{"PUBLIC_URL": "b"}, ""},
		"build argument":  {builder.Result{Args: []string{"MODE"}}, config{"MODE": "a"}, config{"MODE": "b"}, "MODE"},
		"default not set": {builder.Result{Bundled: true, Env: config{"VITE_A": "a"}}, config{"VITE_A": "a"}, nil, ""},
		"first build":     {builder.Result{Bundled: true, Env: config{"VITE_A": "a"}}, nil, config{"VITE_A": "a"}, ""},
		"required":        {builder.Result{Required: []string{"KEY"}}, config{"KEY": "1"}, nil, "requires: KEY"},
	} {
		p := &promotion{from: "staging", made: &c.made, embedded: embeddedValues(c.built, c.made.Args, c.made.Bundled)}
		err := checkPromotedConfig(control.NewReport(nil), "production", c.target, p, false)
		if (err == nil) != (c.refused == "") || err != nil && !strings.Contains(err.Error(), c.refused) {
			t.Errorf("%s: got %v, want %q", name, err, c.refused)
		}
		if err := checkPromotedConfig(control.NewReport(nil), "production", c.target, p, true); (err != nil) != (name == "required") {
			t.Errorf("%s, anyway: %v", name, err)
		}
	}
}

func TestReviewAppIsNoLargerThanItsParent(t *testing.T) {
	ssd := []cluster.Constraint{{Key: "disk", Value: "ssd"}}
	st := (&cluster.Snapshot{
		Apps: []cluster.App{{Name: "shop", Current: 1, Formation: map[cluster.ProcessType]int{"web": 9, "worker": 3}}},
		Releases: []cluster.Release{{App: "shop", Version: 1, Processes: map[cluster.ProcessType]cluster.Process{
			"web":    {MemoryBytes: 512 << 20, Constraints: ssd},
			"worker": {MemoryBytes: 1 << 30, Manual: &cluster.ManualSettings{MemoryBytes: 1 << 30}},
			"clock":  {MemoryBytes: 64 << 20},
		}}},
	}).State()
	large := cluster.Process{MemoryBytes: 8 << 30, CPUMilli: 8000, CPUReserved: true, Autoscale: &cluster.Autoscale{Min: 5, Max: 9}}
	made := &builder.Result{Canary: &cluster.Canary{Percent: 5}, Formation: map[cluster.ProcessType]int{"new": 50},
		Processes: map[cluster.ProcessType]cluster.Process{"web": large, "new": large, "clock": large, "worker": {MemoryBytes: 256 << 20}}}
	fitReview(st, &cluster.App{Child: &cluster.Child{Parent: "shop"}}, made)
	for typ, want := range map[cluster.ProcessType][3]int{"web": {512, 1, 1}, "new": {512, 0, 1}, "clock": {64, 0, 0}, "worker": {1024, 1, 0}} {
		p := made.Processes[typ]
		if got := [3]int{int(p.MemoryBytes >> 20), made.Formation[typ], len(p.Constraints)}; got != want || p.CPUReserved || p.Autoscale != nil {
			t.Errorf("%s: MiB, replicas and constraints %v, want %v: %+v", typ, got, want, p)
		}
	}
	if made.Canary != nil {
		t.Error("it has a canary")
	}
}
