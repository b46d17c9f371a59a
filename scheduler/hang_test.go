package scheduler

import (
	"slices"
	"testing"
	"time"

	"paas/cluster"
)

func TestRestartsOfAReplicaThatKeepsHanging(t *testing.T) {
	for name, tt := range map[string]struct {
		change  func(*HangFacts)
		minutes []int
		hung    bool
	}{
		"get rarer":             {func(*HangFacts) {}, []int{0, 5, 25, 105, 425, 785}, true},
		"dead database":         {func(f *HangFacts) { f.Database = "db" }, nil, true},
		"no check":              {func(f *HangFacts) { f.Check = cluster.CheckNone }, nil, true},
		"older agent":           {func(f *HangFacts) { f.NodeLevel-- }, nil, true},
		"its HTTP check passes": {func(f *HangFacts) { f.Check = cluster.CheckHTTP }, nil, false},
	} {
		facts := HangFacts{Reported: true, Check: cluster.CheckTCP, NodeLevel: cluster.LevelHangs}
		tt.change(&facts)
		a := &cluster.Allocation{Type: cluster.ProcessWeb, Desired: cluster.DesiredRun,
			Observed: cluster.Observation{State: cluster.AllocationHealthy, ContainerID: "c", Address: "a"}}
		var minutes []int
		for second := range 14 * 3600 {
			a.Hang = new(NextHang(a, facts, time.Unix(int64(second), 0)))
			if a.ContainerToRestart() != "" {
				minutes = append(minutes, second/60)
				a.Observed.ContainerID += "c"
			}
		}
		if !slices.Equal(minutes, tt.minutes) || a.Hung() != tt.hung {
			t.Errorf("%s: restarts in minutes %v; hung is %t", name, minutes, a.Hung())
		}
		a.Hang = new(NextHang(a, HangFacts{}, time.Unix(14*3600, 0)))
		if a.Hung() {
			t.Errorf("%s: the hang outlasts its report", name)
		}
	}
}
