package command

import (
	"testing"

	"paas/cluster"
)

func TestAnEndedRunKeepsItsNumber(t *testing.T) {
	r := begin(t)
	start := StartRun{By: by(10), App: "blog", Type: cluster.ProcessRun, Release: 1, Node: nodeA, Number: 1, Command: new(sealed("v"))}
	r.must(start)
	run := r.state.ActiveRuns("blog", cluster.ProcessRun)[0]
	r.must(Observe{By: by(11), Node: nodeA,
		Observations: []AllocationObservation{{ID: run.ID, Observation: cluster.Observation{State: cluster.AllocationFailed}}}})
	r.refuse(start, cluster.KindConflict, "run_outdated")

	r.forceLevel(cluster.LevelRunNumbers - 1) // the log of an older version must replay to the same state
	r.must(start)
}
