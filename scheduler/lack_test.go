package scheduler

import (
	"testing"

	"paas/cluster"
)

func TestLackNamesWhatRunsOut(t *testing.T) {
	for name, tt := range map[string]struct {
		mib, milli int64
		node       func(*cluster.Node)
		want       Lack
	}{
		"memory":             {400, 500, up, Lack{Memory: true}},
		"CPU":                {100, 1500, up, Lack{CPU: true}},
		"both":               {400, 1500, up, Lack{Memory: true, CPU: true}},
		"more than any node": {100, 8000, up, Lack{CPU: true, Oversized: true}},
		"a cordoned node":    {400, 500, cordoned, Lack{}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSim(t)
			s.node("n1", "a", tt.node)
			s.node("n2", "a", noApps, memory(1))
			s.app("blog", formation{"web": 1})
			p := process(tt.mib)
			p.CPUMilli = tt.milli
			s.deployRelease("blog", fine, cluster.Release{Processes: map[cluster.ProcessType]cluster.Process{"web": p}})
			if got := LackOf(s.state, "blog", 1, "web"); got != tt.want {
				t.Errorf("LackOf returns %+v, want %+v", got, tt.want)
			}
			if got := LackToFit(s.state, "blog", formation{"web": 9}); got != tt.want {
				t.Errorf("LackToFit returns %+v, want %+v", got, tt.want)
			}
		})
	}
}
