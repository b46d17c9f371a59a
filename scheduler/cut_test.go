package scheduler

import (
	"testing"

	"paas/cluster"
)

func TestStreamsDoNotCountAsCutRequests(t *testing.T) {
	for requests := range 2 {
		s := settled(t, formation{"web": 2}, "web")
		s.scale("blog", "web", 1)
		id := s.find("blog", "web.2").ID
		s.decide()
		s.routers["n1"] = cluster.RouterStatus{Node: "n1", Index: s.state.Index(),
			InFlight: map[cluster.AllocationID]int{id: 3 + requests}, Streams: map[cluster.AllocationID]int{id: 3}}
		s.now = s.now.Add(cluster.DefaultDrain)
		if p := s.decide(); len(p.Stop) != 1 || len(p.Cuts) != requests || requests > 0 && p.Cuts[0].Requests != requests {
			t.Errorf("with %d requests: stops %v, cuts %v", requests, p.Stop, p.Cuts)
		}
	}
}
