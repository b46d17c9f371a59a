package jobs

import (
	"fmt"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/ui/apps"
	"paas/ui/health"
)

// Two commands share a name, and each gets its own start time and logs.
func TestFinishedRunsShowTheirResult(t *testing.T) {
	at := func(minutes int) time.Time {
		return time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC).Add(time.Duration(minutes) * time.Minute)
	}
	event := func(minutes int, actor, action, name, text string) cluster.Event {
		return cluster.Event{Index: uint64(minutes + 1), At: at(minutes), Actor: actor, Action: action, Target: name,
			Text: name + text}
	}
	rows := runRows([]api.OneOffRun{{Instance: "run.7", StartedAt: at(90), Detached: true},
		{Instance: "run.8", StartedAt: at(95)}}, []cluster.Event{
		event(0, "paas", "run.ended", "run.1", " exited with code 0"),
		event(10, "ann", "run.started", "run.2", ""), event(20, "paas", "run.ended", "run.2", " exited with code 3"),
		event(30, "bob", "run.started", "run.2", ""), event(40, "paas", "run.ended", "run.2", " was stopped"),
		event(50, "bob", "run.started", "run.3", ""), // attached: its end is no event
	})
	for _, minutes := range []int{11, 31, 91} {
		for _, name := range []string{"run.2", "run.7"} {
			addOutput(rows, mesh.LogLine{At: at(minutes), Instance: name, Text: fmt.Sprint(minutes)})
		}
	}
	got := ""
	for _, r := range rows {
		got += fmt.Sprintf("%s %s: %s; %s", r.Name, r.Condition, r.Word, r.Text)
		for _, l := range r.Lines {
			got += " [" + l.Spans[0].Text + "]"
		}
		got += "\n"
	}
	if want := "run.8 move: running, attached; v0 on , by \nrun.7 move: running; v0 on , by  [91]\nrun.2 off: was stopped; by bob [31]\nrun.2 bad: exited with code 3; by ann [11]\nrun.1 ok: exited with code 0; \n"; got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestStoppedTypesAreNamedWhileOthersRun(t *testing.T) {
	for want, a := range map[string]api.AppInfo{
		"true []": {App: cluster.App{Current: 1, Stopped: []cluster.ProcessType{"web", "worker"}}},
		"false [worker]": {App: cluster.App{Current: 1, Stopped: []cluster.ProcessType{"clock", "worker"},
			Formation: map[cluster.ProcessType]int{"worker": 2}}, Wanted: 1},
		"false []": {App: cluster.App{Current: 1}},
	} {
		if got := fmt.Sprint(health.Stopped(&a), apps.Paused(&a)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
