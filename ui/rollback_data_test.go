package ui

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/api"
	"paas/api/apitest"
	"paas/cluster"
	"paas/ui/apps"
	"paas/ui/deploys"
)

type noDefaultDatabase struct{ apitest.Fake }

func (f *noDefaultDatabase) Preview(ctx context.Context, app cluster.AppName, in api.PreviewRequest) (*api.Preview, error) {
	if len(in.DataRollback.Databases) == 0 {
		return nil, cluster.Conflict("data_rollback", "nothing was rolled back").WithFlags("name one", "database=NAME")
	}
	return f.Fake.Preview(ctx, app, in)
}

func TestADataRollbackOffersAChoiceOfDatabases(t *testing.T) {
	var app, db apitest.App
	app.Info.Name, app.Info.Links = "blog", []cluster.Link{{To: "db"}}
	db.Info.Name, db.Info.Service = "db", &cluster.Service{Kind: "postgres"}
	fake := &noDefaultDatabase{}
	fake.Data = &apitest.Data{Apps: []apitest.App{app, db}}
	site := siteFor(t, apitest.Services(fake), deploys.Register)
	for query, want := range map[string]string{
		"":                              `type="checkbox" name="database" value="db"`,
		"choose=1&before=v3":            `name="before" value="v3"`,
		"database=db&keep_config=yes":   `name="keep_config" value="yes"`,
		"database=db&volume=a&volume=b": `name="volume" value="a b"`,
		"database=db&database=queue":    `name="database" value="db queue"`,
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/apps/blog/releases/v1/back/data?"+query, nil)
		r.AddCookie(&http.Cookie{Name: site.CookieName(r), Value: "session"})
		site.ServeHTTP(w, r)
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("%q: status %d: %s", query, w.Code, w.Body)
		}
	}
}

func TestAnAppThatAnUpdateHasBrokenOffersADataRollback(t *testing.T) {
	var app apitest.App
	app.Info.Name, app.Info.Current, app.Info.BrokenBy = "blog", 1, 3
	app.Info.Domains = []cluster.Hostname{"blog.test"}
	site := siteFor(t, apitest.Services(&apitest.Fake{Data: &apitest.Data{Apps: []apitest.App{app}}}), apps.Register)
	w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/apps/blog", nil)
	r.AddCookie(&http.Cookie{Name: site.CookieName(r), Value: "session"})
	site.ServeHTTP(w, r)
	for _, want := range []string{"v3 may have migrated the data", "/apps/blog/releases/v1/back/data?before=v3"} {
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("%q is missing: status %d: %s", want, w.Code, w.Body)
		}
	}
	if strings.Contains(w.Body.String(), api.RecoveryCommand("blog")) {
		t.Error("the page shows the command that its button replaces")
	}
}
