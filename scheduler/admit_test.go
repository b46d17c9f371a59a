package scheduler

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

func TestAdmitPlacesAllNeedsOrSaysWhatIsMissing(t *testing.T) {
	s := newSim(t)
	s.node("a", "", memory(1000))
	s.node("b", "", memory(600))
	s.node("c", "", cordoned)
	s.node("d", "", memory(100), func(n *cluster.Node) { n.Arch = "arm64" })
	spaces := map[cluster.NodeID][]cluster.Space{"a": {{FreeBytes: 300 * mib}}, "b": {{FreeBytes: 900 * mib}},
		"c": {{FreeBytes: 1}, {FreeBytes: 100 * mib}}}
	of := func(n int64) *cluster.Process { return &cluster.Process{MemoryBytes: n * mib} }
	for name, c := range map[string]struct {
		needs []Need
		want  string
	}{
		"the most memory":  {[]Need{{Process: of(500)}, {Process: of(500)}}, "[a b]"},
		"an avoided node":  {[]Need{{Process: of(500), Avoid: "a"}, {Process: of(500), Avoid: "a"}}, "[b a]"},
		"room to grow":     {[]Need{{Process: of(500), DiskBytes: 200 * mib, Avoid: "b"}}, "[b]"},
		"tight packing":    {[]Need{{Process: of(500)}, {Process: of(900)}}, "[b a]"},
		"the architecture": {[]Need{{Process: of(50), Arch: "arm64"}}, "[d]"},
		"unknown space":    {[]Need{{On: "d", DiskBytes: 1 << 50}, {On: "removed", DiskBytes: 1}}, "[d removed]"},
		"data on any node": {[]Need{{On: "c", DiskBytes: 100 * mib}}, "[c]"},
		"a cordoned node":  {[]Need{{On: "c", Process: of(1)}}, "c: cordoned false"},
		"CPU":              {[]Need{{On: "a", Process: &cluster.Process{CPUMilli: 5000}}}, "needs 5000m false"},
		"a database":       {[]Need{{For: "db", Process: of(700), DiskBytes: 400 * mib}}, "db does not fit: a: lacks 100 MiB of disk space"},
		"all data together": {[]Need{{On: "c", DiskBytes: 60 * mib}, {For: "x", On: "c", DiskBytes: 60 * mib}},
			"node c lacks 20 MiB of disk space for x true"},
	} {
		got := fmt.Sprint(Admit(s.state, func(id cluster.NodeID) []cluster.Space { return spaces[id] }, c.needs...))
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestRoomIsWhatScalingAccepts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t)
		s.node("first", "a")
		s.app("blog", formation{"web": 2})
		s.deploy("blog", fine, "web")
		s.settle()
		for i := range rapid.IntRange(0, 5).Draw(t, "nodes") {
			s.node(fmt.Sprint("n", i), rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "zone"), func(n *cluster.Node) {
				n.MemoryBytes, n.CPUMilli = rapid.Int64Range(50, 2000).Draw(t, "memory")*mib, rapid.Int64Range(50, 4000).Draw(t, "cpu")
				n.Cordoned, n.Arch = rapid.Bool().Draw(t, "cordoned"), rapid.SampledFrom([]string{"amd64", "arm64"}).Draw(t, "arch")
			})
		}
		room := Room(s.state, s.state.LookupApp("blog"))["web"]
		if Fit(s.state, "blog", formation{"web": 2 + room}) != nil || Fit(s.state, "blog", formation{"web": 3 + room}) == nil {
			t.Fatalf("the room is not %d", room)
		}
	})
}

func TestOnlyDataWithoutHeadroomCountsOnCompression(t *testing.T) {
	s := newSim(t)
	s.node("a", "", memory(1000))
	s.node("b", "", memory(600))
	spaces := map[cluster.NodeID][]cluster.Space{"a": {{FreeBytes: 100 * mib, VolumesCompress: true}}, "b": {{FreeBytes: 500 * mib}}}
	for want, need := range map[string]Need{
		"[a]":             {DiskBytes: 900 * mib},
		"[b]":             {DiskBytes: 400 * mib},
		"a lacks 656 MiB": {On: "a", DiskBytes: 400 * mib, Headroom: true},
		"b lacks 256 MiB": {On: "b", DiskBytes: 400 * mib, Headroom: true},
	} {
		got := fmt.Sprint(Admit(s.state, func(id cluster.NodeID) []cluster.Space { return spaces[id] }, need))
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
