package backups

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"paas/api"
	"paas/api/apitest"
	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/ui/web"
)

// fakeDatabase writes a dump of some kibibytes, and then exits with a code.
type fakeDatabase struct {
	apitest.Fake
	kibibytes, code int
}

func (f *fakeDatabase) Exec(ctx context.Context, _ mesh.ExecRequest, t mesh.Terminal) (int, error) {
	for range f.kibibytes {
		if err := t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: make([]byte, 1024)}); err != nil {
			return 0, err
		}
	}
	return f.code, t.Send(ctx, mesh.Frame{Kind: mesh.FrameStderr, Data: []byte("the tool's message")})
}

func (f *fakeDatabase) Settings(context.Context) ([]api.Setting, error) {
	return api.DescribeSettings(setting.Values{setting.BackupDays: "30", setting.BackupTime: "03:30"}), nil
}

// serve returns a function that sends a request to the pages as a user with a scope.
func (f *fakeDatabase) serve(t *testing.T, scope cluster.Scope) func(method, path, form string) (*http.Response, string, error) {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var db apitest.App
	db.Info.Name, db.Info.Service = "db", &cluster.Service{Kind: "postgres", Version: "17"}
	f.Data = &apitest.Data{Apps: []apitest.App{db}}
	log := slog.New(slog.DiscardHandler)
	paths, routes, err := api.NewHandler(api.HandlerConfig{Services: apitest.Services(f), Logger: log,
		Authenticate: func(context.Context, string) (rest.Actor, error) {
			return rest.Actor{Name: "tester", Scope: scope}, nil
		}})
	must(err)
	backend := httptest.NewServer(paths)
	t.Cleanup(backend.Close)
	client, err := api.NewClient(api.ClientConfig{URL: backend.URL})
	must(err)
	site, err := web.New(web.Config{API: client, Routes: routes, Logger: log}, Register)
	must(err)
	front := httptest.NewServer(site)
	t.Cleanup(front.Close)
	return func(method, path, form string) (*http.Response, string, error) {
		r, err := http.NewRequestWithContext(t.Context(), method, front.URL+path, strings.NewReader(form))
		must(err)
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.AddCookie(&http.Cookie{Name: site.CookieName(r), Value: "session"})
		resp, err := front.Client().Do(r)
		must(err)
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		return resp, string(body), err
	}
}

func TestDownloadIsCompleteOrFails(t *testing.T) {
	_, page, _ := (&fakeDatabase{}).serve(t, cluster.ScopeAdmin)("GET", "/apps/db/backups", "")
	key := regexp.MustCompile(`name="key" value="(\w+)"`).FindStringSubmatch(page)
	if key == nil {
		t.Fatalf("the page has no form: %s", page)
	}
	for name, c := range map[string]struct {
		scope           cluster.Scope
		kibibytes, code int
		keySuffix       string
		status          int
	}{
		"complete":      {cluster.ScopeAdmin, 64, 0, "", 200},
		"late failure":  {cluster.ScopeAdmin, 64, 1, "", 200},
		"early failure": {cluster.ScopeAdmin, 0, 1, "", 409},
		"wrong key":     {cluster.ScopeAdmin, 64, 0, "x", 403},
		"viewer":        {cluster.ScopeRead, 64, 0, "", 403},
	} {
		t.Run(name, func(t *testing.T) {
			send := (&fakeDatabase{kibibytes: c.kibibytes, code: c.code}).serve(t, c.scope)
			_, page, _ := send("GET", "/apps/db/backups", "")
			if strings.Contains(page, "Download a dump") != (c.scope == cluster.ScopeAdmin) {
				t.Fatalf("the page has the wrong forms: %s", page)
			}
			resp, body, err := send("POST", "/apps/db/dump", "key="+key[1]+c.keySuffix)
			file := strings.HasPrefix(resp.Header.Get("Content-Disposition"), `attachment; filename=db-`)
			if resp.StatusCode != c.status || file != (c.status == 200) || (err != nil) != (file && c.code != 0) {
				t.Errorf("status %d, attachment %v, error %v", resp.StatusCode, file, err)
			}
			if file && err == nil && len(body) != 64<<10 || c.status == 409 && !strings.Contains(body, "code 1: the tool") {
				t.Errorf("the body has %d bytes: %.200q", len(body), body)
			}
		})
	}
}

func TestPagesShowTheSettings(t *testing.T) {
	send := (&fakeDatabase{}).serve(t, cluster.ScopeAdmin)
	for _, path := range []string{"/backups", "/apps/db/backups"} {
		_, page, _ := send("GET", path, "")
		for _, want := range []string{"kept for 30 days.", "starts at 03:30 UTC.", "/settings#backups-h"} {
			if !strings.Contains(page, want) {
				t.Errorf("%s lacks %q", path, want)
			}
		}
	}
}

func TestTheScheduleIsThatOfTheDatabase(t *testing.T) {
	f := &fakeDatabase{}
	send := f.serve(t, cluster.ScopeAdmin)
	if _, page, _ := send("GET", "/backups", ""); !strings.Contains(page, "Valkey and MongoDB are backed up hourly") {
		t.Error("the cluster's page lacks the exceptions")
	}
	for kind, hourly := range map[string]bool{"postgres": false, "valkey": true} {
		f.Data.Apps[0].Info.Service.Kind = kind
		_, page, _ := send("GET", "/apps/db/backups", "")
		if strings.Contains(page, "MongoDB") || strings.Contains(page, "every hour") != hourly || strings.Contains(page, "daily") == hourly {
			t.Errorf("the page of %s is:\n%s", kind, page)
		}
	}
}
