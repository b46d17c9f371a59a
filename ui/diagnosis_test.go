package ui

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/api"
	"paas/api/apitest"
	"paas/api/rest"
	"paas/cluster"
	"paas/ui/deploys"
	"paas/ui/web"
)

type failingDiagnosis struct{ apitest.Fake }

func (*failingDiagnosis) Diagnose(context.Context, cluster.AppName) (*api.Diagnosis, error) {
	return nil, cluster.Errorf(cluster.KindInternal, "", "the diagnosis is broken")
}

func TestAFailedDiagnosisIsShownInPlaceOfTheFixes(t *testing.T) {
	app := apitest.App{Builds: []cluster.Build{{ID: "b1", App: "blog", State: cluster.BuildFailed, Failure: "exit 1"}},
		BuildLogs: map[cluster.BuildID]string{"b1": "syntax error\n"}}
	app.Info.Name = "blog"
	fake := &failingDiagnosis{}
	fake.Data = &apitest.Data{Apps: []apitest.App{app}}
	site := siteFor(t, apitest.Services(fake), deploys.Register)
	w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/apps/blog/deploys/b1", nil)
	r.AddCookie(&http.Cookie{Name: site.CookieName(r), Value: "session"})
	site.ServeHTTP(w, r)
	if page := w.Body.String(); !strings.Contains(page, "fixes could not be loaded") || !strings.Contains(page, "syntax error") {
		t.Errorf("status %d: %s", w.Code, page)
	}
}

// siteFor returns the registered pages in front of an API that accepts any session.
func siteFor(t *testing.T, services api.Services, register func(*web.Site)) *web.Site {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	log := slog.New(slog.DiscardHandler)
	handler, routes, err := api.NewHandler(api.HandlerConfig{Services: services, Logger: log,
		Authenticate: func(context.Context, string) (rest.Actor, error) {
			return rest.Actor{Name: "tester", Scope: cluster.ScopeAdmin}, nil
		}})
	must(err)
	backend := httptest.NewServer(handler)
	t.Cleanup(backend.Close)
	client, err := api.NewClient(api.ClientConfig{URL: backend.URL})
	must(err)
	site, err := web.New(web.Config{API: client, Routes: routes, Logger: log}, register)
	must(err)
	return site
}
