package observe

import (
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control"
)

// Events are counted by app and action, from the start of the leader term.
func TestEventsAreCounted(t *testing.T) {
	m := newCollector(t, &control.Plane{}, Config{})
	m.countEvents([]*cluster.Event{{App: "blog", Action: "deployment.failed"}, {App: "blog", Action: "deployment.failed"},
		{Action: "node.joined"}})
	got := map[string]float64{}
	for _, r := range m.eventSamples() {
		for i, name := range r.Names {
			got[metric.Label(r.Labels, "app")+" "+name] = r.Values[i]
		}
	}
	if len(got) != 2 || got[`blog paas_events_total{action="deployment.failed"}`] != 2 ||
		got[` paas_events_total{action="node.joined"}`] != 1 {
		t.Errorf("got %v", got)
	}
}

func TestNewestDeploymentsTime(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	d := new(cluster.State).Draft(1)
	d.PutApp(cluster.App{Name: "blog"})
	d.PutBuild(cluster.Build{ID: "b-1", App: "blog", CreatedAt: at, FinishedAt: at.Add(7 * time.Second)})
	d.PutBuild(cluster.Build{ID: "b-2", App: "blog", CreatedAt: at.Add(time.Hour)}) // still running
	d.PutDeployment(cluster.Deployment{ID: "d-1", App: "blog", CreatedAt: at.Add(time.Minute), FinishedAt: at.Add(63 * time.Second)})
	d.PutDeployment(cluster.Deployment{ID: "d-2", App: "blog", CreatedAt: at, FinishedAt: at.Add(50 * time.Second)})
	var r metric.SampleSet
	addTimes(&r, d.State(), "blog")
	if len(r.Names) != 2 || r.Values[0] != 7 || r.Values[1] != 3 {
		t.Errorf("got %+v", r)
	}
}

// The rollback metric is reported until the next deployment finishes.
func TestRollbackMetricLastsUntilNextDeployment(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	d := new(cluster.State).Draft(1)
	d.PutDeployment(cluster.Deployment{ID: "d-1", App: "blog", CreatedAt: at, FinishedAt: at.Add(7 * time.Second),
		Failure: &cluster.Failure{Code: cluster.CodeRelapsed}})
	relapse := func() (found float64) {
		var r metric.SampleSet
		addTimes(&r, d.State(), "blog")
		for i, name := range r.Names {
			if name == metric.AppRelapse {
				found = r.Values[i]
			}
		}
		return found
	}
	if got := relapse(); got != float64(at.Unix()+7) {
		t.Errorf("got %v", got)
	}
	d.PutDeployment(cluster.Deployment{ID: "d-2", App: "blog", CreatedAt: at.Add(time.Minute), FinishedAt: at.Add(2 * time.Minute)})
	if got := relapse(); got != 0 {
		t.Errorf("got %v after the next deployment", got)
	}
}
