package command

import (
	"testing"

	"paas/cluster"
)

func TestRestoreLeavesLostServersBehind(t *testing.T) {
	r := begin(t)
	server, _ := r.state.Node(nodeA)
	gone := *server
	gone.Server = true
	r.must(RegisterNode{By: by(20), Node: gone})
	build := r.must(StartBuild{By: by(21), App: "blog", Node: nodeA, Resumable: true}).Build
	s := withoutServers(r.state, "cccccccccccccccc")
	if _, err := s.Node(nodeA); err == nil || !s.WasRemoved(nodeA) {
		t.Error("the lost server may come back as who it was")
	}
	if withoutServers(r.state, nodeA).WasRemoved(nodeA) {
		t.Error("the server that restores is shut out")
	}
	if _, err := s.Node(nodeB); err != nil {
		t.Error("an agent was lost with the server")
	}
	if b, err := s.Build(build); err != nil || b.State != cluster.BuildFailed || b.Failure == "" || !b.Settled() {
		t.Errorf("its build is %+v: %v", b, err)
	}
	if _, err := r.state.Node(nodeA); err != nil || s.Index() != r.state.Index() {
		t.Error("the state that was read has changed")
	}
}
