package controltest

import (
	"testing"
	"time"

	"paas/cluster"
)

// LoadedState returns a state with an app that has two healthy web replicas on two router nodes.
func LoadedState(t *testing.T) *cluster.State {
	t.Helper()
	d := (&cluster.State{}).Draft(1)
	d.PutApp(cluster.App{Name: "blog", Current: 1, Formation: map[cluster.ProcessType]int{"web": 2},
		Autoscale: map[cluster.ProcessType]cluster.Autoscale{"web": {Min: 1, Max: 9, Requests: 10,
			DownWindow: 10 * time.Second}}})
	d.PutRelease(cluster.Release{App: "blog", Version: 1, Processes: map[cluster.ProcessType]cluster.Process{"web": {MemoryBytes: 100 << 20}}})
	for i, host := range []cluster.NodeID{"h1", "h2"} {
		d.PutNode(cluster.Node{ID: host, Router: true, Apps: true, State: cluster.NodeUp})
		d.PutAllocation(cluster.Allocation{ID: cluster.AllocationID("a-" + string(host[1:])), App: "blog", Type: "web",
			Slot: i + 1, Release: 1, Node: host,
			Desired: cluster.DesiredRun, Observed: cluster.Observation{State: cluster.AllocationHealthy}})
	}
	return d.State()
}

// Usage returns a node's report for one second, with the given milli-CPU for a replica and requests for its router.
func Usage(id cluster.AllocationID, milli int64, requests uint64) *cluster.Usage {
	return &cluster.Usage{For: time.Second, CPUPercent: 50, Replicas: []cluster.ReplicaUsage{{ID: id, CPUMilli: milli,
		MemoryBytes: 25 << 20}},
		Traffic: []cluster.Traffic{{App: "blog", Requests: requests, InFlight: 1, Latencies: cluster.Latencies{10: requests}}}}
}
