package buildpool

import (
	"testing"

	"paas/cluster"
	"paas/scheduler"
)

func TestAWaitingBuildIsToldOfThoseThatWantItsNodes(t *testing.T) {
	q := newQueue()
	add := func(nodes ...cluster.NodeID) *ticket {
		ticket := q.join("b-1", scheduler.QueuedBuild{})
		q.request(ticket, nodes)
		return ticket
	}
	for _, node := range []cluster.NodeID{"amd64", "amd64", "arm64", "arm64"} {
		add(node)
	}
	for _, c := range []struct {
		nodes []cluster.NodeID
		want  string
	}{
		{[]cluster.NodeID{"amd64"}, "Waiting for another build to finish: 2 running"},
		{[]cluster.NodeID{"arm64"}, "Waiting for another build to finish: 2 running"},
		{[]cluster.NodeID{"amd64"}, "Waiting for another build to finish: 2 running, 1 more queued"},
		{[]cluster.NodeID{"amd64", "arm64"}, "Waiting for another build to finish: 4 running, 3 more queued"},
	} {
		if got := waitText(q.load(add(c.nodes...))); got != c.want {
			t.Errorf("a build for %v is told %q, want %q", c.nodes, got, c.want)
		}
	}
}
