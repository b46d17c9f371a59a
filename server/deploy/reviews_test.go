package deploy

import (
	"encoding/json"
	"strings"
	"testing"

	"paas/cluster"
)

func TestAForkGetsNoCommandOfAComposeService(t *testing.T) {
	line := []string{"serve", "--password=hunter2"}
	d := (&cluster.State{}).Draft(1)
	d.PutApp(cluster.App{Name: "shop", Current: 1})
	d.PutRelease(cluster.Release{App: "shop", Version: 1, Declaration: &cluster.Declaration{
		Processes: map[cluster.ProcessType]cluster.Process{
			cluster.ProcessMain:    {Command: line, Port: 81, Check: cluster.Check{Command: line}},
			cluster.ProcessRelease: {Command: line},
		}}})
	for trusted, want := range map[bool]int{true: 3, false: 0} {
		got := reviewDeclaration(d.State(), &cluster.App{Child: &cluster.Child{Parent: "shop", Review: "1", Trusted: trusted}})
		if text, _ := json.Marshal(got); strings.Count(string(text), "hunter2") != want || got.Processes[cluster.ProcessMain].Port != 81 {
			t.Errorf("trusted: %t; got %s", trusted, text)
		}
	}
}
