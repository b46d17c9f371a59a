package apps

import (
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestServicesWithoutAWebProcessShowNoURL(t *testing.T) {
	type processes = map[cluster.ProcessType]cluster.Process
	member, job := &cluster.ProjectMember{Name: "shop"}, cluster.Process{Job: &cluster.Job{}}
	for _, c := range []struct {
		app       cluster.App
		processes processes
		want      [3]string
	}{
		{cluster.App{}, processes{"worker": {}}, [3]string{"scaled to zero", "https://x.test", "x.test"}},
		{cluster.App{}, nil, [3]string{"not deployed", "https://x.test", "x.test"}},
		{cluster.App{Project: member}, nil, [3]string{"not deployed", "-", "x.test"}},
		{cluster.App{Project: member}, processes{"web": {}, "mail": job}, [3]string{"scaled to zero", "https://x.test", "x.test"}},
		{cluster.App{Project: member}, processes{"main": {}}, [3]string{"scaled to zero", "private", "none"}},
		{cluster.App{Project: member, Ports: []cluster.PublicPort{{Public: 2222}}}, processes{"main": {}},
			[3]string{"scaled to zero", "tcp:2222", "none"}},
		{cluster.App{Project: member}, processes{"migrate": job, "release": {}}, [3]string{"job", "-", "none"}},
	} {
		a := &api.AppInfo{App: c.app, URL: "https://x.test", Domains: []cluster.Hostname{"x.test"}}
		if c.processes != nil {
			a.Current, a.Release = 1, &cluster.Release{Processes: c.processes}
		}
		if state := replicaState(a); [3]string{state, address(a), domains(a)} != c.want {
			t.Errorf("%v: got %q, %q, %q, want %q", c.processes, state, address(a), domains(a), c.want)
		}
	}
}

func TestACompletedServiceIsNotScaledToZero(t *testing.T) {
	if got := replicaState(&api.AppInfo{App: cluster.App{Current: 1}, Completed: 1}); got != "completed" {
		t.Errorf("got %q", got)
	}
}
