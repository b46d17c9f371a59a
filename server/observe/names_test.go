package observe

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
	"paas/telemetry"
)

// withNamesReused returns a state in which blog (born 1) became weblog, shop (born 2) was destroyed, and new apps have
// both names.
func withNamesReused() *cluster.State {
	d := (&cluster.State{}).Draft(1)
	for name, born := range map[cluster.AppName]int64{"weblog": 1, "blog": 3, "shop": 4} {
		d.PutApp(cluster.App{Name: name, CreatedAt: time.Unix(0, born)})
	}
	return d.State()
}

func TestSpooledLinesStayWithTheirApp(t *testing.T) {
	for _, c := range []struct {
		name string
		born int64
		want []string
	}{
		{"blog", 1, []string{"app", "weblog", "source", "router"}},
		{"blog", 3, []string{"app", "blog", "source", "router"}},
		{"blog", 0, []string{"app", "blog", "source", "router"}},
		{"shop", 2, []string{"source", "router"}},
		{"wiki", 5, []string{"app", "wiki", "source", "router"}},
	} {
		s := logline.Stream{Labels: []string{"app", c.name, "source", "router"}, Born: c.born}
		relabelApp(withNamesReused(), &s)
		if !slices.Equal(s.Labels, c.want) || s.Born != 0 {
			t.Errorf("%s, born %d: got %+v, want %v", c.name, c.born, s, c.want)
		}
	}
}

func TestReadingsOfAnEarlierAppAreDropped(t *testing.T) {
	t.Parallel()
	p := controltest.New(t)
	controltest.CreateApp(t, p, "blog")
	controltest.Propose(t, p, command.RegisterNode{By: control.Platform(), Node: cluster.Node{ID: p.Self, Name: "h1", Zone: "a"}})
	st := p.Store.State()
	m, labels := newCollector(t, p, Config{}), []string{"app", "blog"}
	m.addSamples(m.Self, []metric.SampleSet{{Labels: labels, Values: []float64{1}, Born: st.BornOf("blog") - 1},
		{Labels: labels, Values: []float64{2}, Born: st.BornOf("blog")}, {Labels: labels, Values: []float64{3}}}, time.Now())
	if got := m.newest[m.Self]; len(got) != 2 || got[0].Values[0] != 2 || got[1].Values[0] != 3 {
		t.Errorf("got %+v", got)
	}
	if routes := st.Routes().Routes; !slices.ContainsFunc(routes, func(r cluster.Route) bool { return r.App == "blog" && r.Born == st.BornOf("blog") }) {
		t.Errorf("routers do not learn the app's identity: %+v", routes)
	}
}

func TestMetricsBeginWithTheApp(t *testing.T) {
	t.Parallel()
	p := controltest.New(t)
	app := controltest.CreateApp(t, p, "blog")
	asked := make(chan []string, 1)
	s := &Metrics{collectorWith(t, func(w http.ResponseWriter, r *http.Request) {
		asked <- r.URL.Query()[telemetry.AppsSince]
		_, _ = w.Write([]byte("{}"))
	})}
	s.Plane = p
	all := control.AsPlatform(t.Context())
	own := rest.WithActor(t.Context(), rest.Actor{Scope: cluster.ScopeRead, Apps: []cluster.AppName{"blog"}})
	prometheus := httptest.NewRequest(http.MethodGet, "/api/v1/series?"+telemetry.AppsSince+"=blog.0", nil)
	for name, read := range map[string]func(){
		"an app's charts":     func() { _, _ = s.Metrics(all, api.MetricsQuery{Query: "up", App: "blog"}) },
		"a query of a member": func() { _, _ = s.Metrics(own, api.MetricsQuery{Query: "up"}) },
		"alerts":              func() { _, _ = s.Metrics(all, api.MetricsQuery{Query: "up"}) },
		"the autoscaler":      func() { _, _ = s.Number(all, "blog", "up") },
		"the Prometheus API":  func() { s.ServeHTTP(httptest.NewRecorder(), prometheus.WithContext(own)) },
	} {
		read()
		if len(asked) == 0 {
			t.Fatalf("%s: nothing was asked", name)
		}
		if got := <-asked; !slices.Equal(got, []string{telemetry.AppSince("blog", app.CreatedAt)}) {
			t.Errorf("%s: the samples are limited by %v", name, got)
		}
	}
	s.ServeHTTP(httptest.NewRecorder(), prometheus.WithContext(all))
	if got := <-asked; len(got) > 0 {
		t.Errorf("the Prometheus API limits an owner by %v", got)
	}
}

// A node that has not learned of a rename still labels lines with the old name.
func TestLinesOfAContainerFollowItsApp(t *testing.T) {
	d := (&cluster.State{}).Draft(1)
	d.PutApp(cluster.App{Name: "blog"})
	d.PutAllocation(cluster.Allocation{ID: "a-1", App: "weblog", StartedAs: "blog", Observed: cluster.Observation{ContainerID: "old"}})
	d.PutAllocation(cluster.Allocation{ID: "a-2", App: "blog", Observed: cluster.Observation{ContainerID: "new"}})
	for container, want := range map[string]string{"old": "weblog", "new": "blog", "one-off": "blog"} {
		labels := []string{"app", "blog", "source", "app", "container", container}
		followContainer(d.State(), labels)
		if labels[1] != want {
			t.Errorf("container %s is of %s, want %s", container, labels[1], want)
		}
	}
}

func TestEventCountsEndWithTheName(t *testing.T) {
	m := &collector{eventCounts: map[cluster.AppName]map[string]int{}}
	m.countEvents([]*cluster.Event{{App: "blog", Action: "app.created"}, {App: "shop", Action: "app.created"},
		{App: "weblog", Action: "app.renamed", Before: "blog"}, {App: "shop", Action: "app.destroyed"}})
	if len(m.eventCounts) != 1 || m.eventCounts["weblog"] == nil {
		t.Errorf("counts: %v", m.eventCounts)
	}
}

func TestEventsBeforeAnAppsCreationAreNotItsOwn(t *testing.T) {
	p := controltest.New(t)
	app := controltest.CreateApp(t, p, "blog")
	if !inherited(p.Store.State(), &cluster.Event{App: "blog", At: app.CreatedAt.Add(-time.Second)}) {
		t.Error("an event that an older server left is taken for the new app's")
	}
}
