package cluster

import "testing"

func TestRouteIsStaticOnlyWhileNothingElseServes(t *testing.T) {
	d := (&State{}).Draft(1)
	site := Process{MemoryBytes: 64 << 20, ReservedBytes: 16 << 20}
	d.PutRelease(Release{App: "blog", Version: 1, Processes: map[ProcessType]Process{ProcessWeb: site}})
	d.PutRelease(Release{App: "blog", Version: 2, Processes: map[ProcessType]Process{ProcessWeb: {MemoryBytes: 64 << 20}}})
	d.PutAllocation(Allocation{ID: "a-1", App: "blog", Release: 1})
	d.PutAllocation(Allocation{ID: "a-2", App: "blog", Release: 2})
	for _, c := range []struct {
		current   ReleaseVersion
		upstreams []Upstream
		want      bool
	}{
		{1, nil, true},
		{1, []Upstream{{Allocation: "a-1"}}, true},
		{1, []Upstream{{Allocation: "a-1"}, {Allocation: "a-2"}}, false},
		{2, []Upstream{{Allocation: "a-2"}}, false},
	} {
		d.PutApp(App{Name: "blog", Current: c.current})
		if got := d.State().RoutesTo(func(AppName) []Upstream { return c.upstreams }).Routes[0].Static; got != c.want {
			t.Errorf("v%d with %v: static is %v", c.current, c.upstreams, got)
		}
	}
}
