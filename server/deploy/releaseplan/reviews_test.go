package releaseplan

import (
	"encoding/json"
	"strings"
	"testing"

	"paas/builder"
	"paas/cluster"
)

func TestAForkGetsNoCommandOfAComposeService(t *testing.T) {
	line := []string{"serve", "--password=hunter2"}
	d := (&cluster.State{}).Draft(1)
	d.PutApp(cluster.App{Name: "shop", Current: 1})
	d.PutRelease(cluster.Release{App: "shop", Version: 1, Declaration: &cluster.Declaration{
		Processes: map[cluster.ProcessType]cluster.Process{
			cluster.ProcessMain:    {Command: line, Port: 81, Check: cluster.Check{Command: line}},
			cluster.ProcessRelease: {Command: line},
		}}})
	for trusted, want := range map[bool]int{true: 3, false: 0} {
		got := reviewDeclaration(d.State(), &cluster.App{Child: &cluster.Child{Parent: "shop", Review: "1", Trusted: trusted}})
		if text, _ := json.Marshal(got); strings.Count(string(text), "hunter2") != want || got.Processes[cluster.ProcessMain].Port != 81 {
			t.Errorf("trusted: %t; got %s", trusted, text)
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

func TestReviewAppKeepsItsSignInWithoutExceptions(t *testing.T) {
	for current := range cluster.ReleaseVersion(2) {
		st := (&cluster.Snapshot{Apps: []cluster.App{{Name: "shop", Current: current}}}).State()
		made := &builder.Result{Processes: map[cluster.ProcessType]cluster.Process{
			"web": {Traffic: &cluster.TrafficRules{SignIn: true, Except: []string{"/admin"}}}}}
		fitReview(st, &cluster.App{Child: &cluster.Child{Parent: "shop"}}, made)
		if got := made.Processes["web"].Traffic; !got.RequiresSignIn() || len(got.Except) > 0 {
			t.Errorf("parent at %d: %+v", current, got)
		}
	}
}
