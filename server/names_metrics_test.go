package server

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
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
		s := cluster.OutputStream{Labels: []string{"app", c.name, "source", "router"}, Born: c.born}
		if attribute(withNamesReused(), &s); !slices.Equal(s.Labels, c.want) || s.Born != 0 {
			t.Errorf("%s, born %d: got %+v, want %v", c.name, c.born, s, c.want)
		}
	}
}

func TestReadingsOfAnEarlierAppAreDropped(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.createApp("blog")
	st := h.server.store.State()
	m, labels := newMeasurements(h.server.control, nil, nil), []string{"app", "blog"}
	m.heard(m.self, []cluster.Reading{{Labels: labels, Values: []float64{1}, Born: st.BornOf("blog") - 1},
		{Labels: labels, Values: []float64{2}, Born: st.BornOf("blog")}, {Labels: labels, Values: []float64{3}}}, time.Now())
	if got := m.newest[m.self]; len(got) != 2 || got[0].Values[0] != 2 || got[1].Values[0] != 3 {
		t.Errorf("got %+v", got)
	}
	if routes := st.Routes().Routes; !slices.ContainsFunc(routes, func(r cluster.Route) bool { return r.App == "blog" && r.Born == st.BornOf("blog") }) {
		t.Errorf("routers do not learn the app's identity: %+v", routes)
	}
}

func TestMetricsBeginWithTheApp(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.createApp("blog")
	app, err := h.server.store.State().App("blog")
	if err != nil {
		t.Fatal(err)
	}
	asked := make(chan []string, 1)
	s := &metricsService{measurementsWith(t, func(w http.ResponseWriter, r *http.Request) {
		asked <- r.URL.Query()[telemetry.AppsSince]
		_, _ = w.Write([]byte("{}"))
	})}
	s.control = h.server.control
	all := asPlatform(t.Context())
	own := api.WithActor(t.Context(), api.Actor{Scope: cluster.ScopeRead, Apps: []cluster.AppName{"blog"}})
	prometheus := httptest.NewRequest(http.MethodGet, "/api/v1/series?"+telemetry.AppsSince+"=blog.0", nil)
	for name, read := range map[string]func(){
		"an app's charts":     func() { _, _ = s.Metrics(all, api.MetricsQuery{Query: "up", App: "blog"}) },
		"a query of a member": func() { _, _ = s.Metrics(own, api.MetricsQuery{Query: "up"}) },
		"alerts": func() {
			_, _ = (&alerter{control: s.control, measured: s}).conditions(all, "up", time.Now(), 0, time.Minute)
		},
		"the autoscaler":     func() { _, _ = s.number(all, "blog", "up") },
		"the Prometheus API": func() { s.ServeHTTP(httptest.NewRecorder(), prometheus.WithContext(own)) },
	} {
		if read(); len(asked) == 0 {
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
