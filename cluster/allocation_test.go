package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestWaitsNamesEachReasonOnce(t *testing.T) {
	replica := func(slot int, v ReleaseVersion, desired DesiredState, o Observation) *Allocation {
		return &Allocation{App: "blog", Type: ProcessWeb, Slot: slot, Release: v, Desired: desired, Observed: o}
	}
	port := Observation{State: AllocationStarting, Reason: "does not listen on port 8080 yet"}
	holder := replica(9, 1, DesiredStop, Observation{State: AllocationStopping})
	holder.Mounts = []Mount{{Name: "data"}}
	all := []*Allocation{
		replica(1, 2, DesiredRun, port), replica(10, 2, DesiredRun, port), replica(2, 2, DesiredRun, port),
		replica(3, 2, DesiredRun, Observation{State: AllocationPulling, Reason: "40 of 80 MiB"}),
		replica(4, 2, DesiredRun, Observation{State: AllocationHealthy}),
		replica(5, 1, DesiredRun, Observation{State: AllocationStarting}),
		replica(6, 2, DesiredStop, Observation{State: AllocationBackoff}),
		holder,
		{Type: "worker", Slot: 1, Release: 2, Node: "lost", Desired: DesiredRun, Observed: Observation{State: AllocationHealthy}},
		{Type: "worker", Slot: 2, Release: 1, Node: "lost", Desired: DesiredStop, Mounts: []Mount{{Name: "queue"}}},
	}
	unplaced := []Unplaced{{App: "blog", Type: "job", Slot: 1, Reasons: []string{"n1: full", "n2: full"}}}
	got := Waits(all, 2, unplaced, func(id NodeID) bool { return id == "lost" })
	want := []string{
		"job.1: cannot be placed yet: n1: full; n2: full",
		"web.1, web.2, web.10: does not listen on port 8080 yet",
		"web.3: pulling its image: 40 of 80 MiB",
		"web.9: the v1 replica is still stopping and holds volume data",
		"worker.1: its node is down",
		"worker.2: the v1 replica holds volume queue on a node that is down",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestAheadNamesActorAndCancelCommand(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	x := &Deployment{ID: "d-8", App: "blog", Release: 3, CreatedAt: now.Add(-90 * time.Second)}
	b := &Build{ID: "b-4", App: "blog", CreatedBy: "ada", CreatedAt: now.Add(time.Second)}
	for _, c := range []struct{ got, want Ahead }{
		{x.Ahead(&Release{Description: "Deploy 1a2b3c4", CreatedBy: "ada"}, now),
			Ahead{"the deployment of v3 to finish (Deploy 1a2b3c4 by ada, started 1m30s ago)", "paas deployments cancel d-8 -a blog"}},
		{x.Ahead(nil, now), Ahead{"the deployment of v3 to finish (started 1m30s ago)", "paas deployments cancel d-8 -a blog"}},
		{b.Ahead(now), Ahead{"build b-4 to finish (by ada, started 0s ago)", "paas builds cancel b-4 -a blog"}},
	} {
		if c.got != c.want {
			t.Errorf("got %+v, want %+v", c.got, c.want)
		}
	}
}

func TestWrongPortAdvice(t *testing.T) {
	for s, want := range map[Symptom]string{
		PortSymptom(8080, "localhost:8080"):         "listen on 0.0.0.0:$PORT, not on localhost",
		PortSymptom(8080, "3000", "localhost:8080"): "listen on 0.0.0.0:$PORT, not on localhost",
		PortSymptom(8080, "3000"):                   "listen on $PORT, which is 8080, or set in paas.toml: [process.web] port = 3000",
		PortSymptom(8080, "3000", "9000"):           "listen on 0.0.0.0:$PORT ($PORT is 8080)",
		PortSymptom(80, "localhost:8080"):           "listen on 0.0.0.0:$PORT ($PORT is 80)",
		PortSymptom(8080):                           "listen on 0.0.0.0:$PORT",
		{}:                                          "",
	} {
		if got := s.PortAdvice(); got != want {
			t.Errorf("%+v: %q, want %q", s, got, want)
		}
	}
}

func TestAdviceForAServiceNamesTheKeysOfComposeFiles(t *testing.T) {
	for listening, want := range map[string]string{
		"":                  "x-paas.check.boot",
		"8080 localhost:25": "x-paas.port to 8080",
		"8080 9000":         "x-paas.port to one of",
		"localhost:80 9000": "0.0.0.0:80, not on localhost",
		"53/udp":            "{port: 53, check: {kind: udp}}",
	} {
		s := PortSymptom(80, strings.Fields(listening)...)
		if got := s.ServicePortAdvice(); !strings.Contains(got, want) || strings.Contains(got, "$PORT") {
			t.Errorf("%s: %s", listening, got)
		}
	}
	if got := (Symptom{}).ServicePortAdvice(); got != "" {
		t.Error(got)
	}
}
