package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/fakes3"
	"paas/server/git/forge/forgetest"
)

// dashboardUser submits the dashboard's forms to a real server.
type dashboardUser struct {
	*host
	web *http.Client
	key string
}

func signInToDashboard(h *host) *dashboardUser { return h.signInAs(h.client, "Create the owner") }

// signInAs opens the dashboard with the rights of c, and requires its first page to contain want.
func (h *host) signInAs(c *api.Client, want string) *dashboardUser {
	link, err := c.CreateLoginLink(h.t.Context())
	if err != nil {
		h.t.Fatal(err)
	}
	u := &dashboardUser{host: h, web: h.browser()}
	_, token, _ := strings.Cut(link.URL, "token=")
	u.submit("/enter", want, "token", token)
	page, err := readPage(u.web, "https://"+h.server.Addr().String()+"/account", "")
	if u.key = hiddenField(page, "key"); err != nil || u.key == "" {
		h.t.Fatalf("the account page has no form: %v", err)
	}
	return u
}

// readPage returns the body at an address. The dashboard uses the cookie of web, and the API uses token.
func readPage(web *http.Client, address, token string) (string, error) {
	request, err := http.NewRequest(http.MethodGet, address, nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := web.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

func hiddenField(page, name string) string {
	_, rest, _ := strings.Cut(page, `name="`+name+`" value="`)
	value, _, _ := strings.Cut(rest, `"`)
	return value
}

// submit posts a form, and requires the page that it leads to to contain want, after the end of its task.
// fields alternate between names and values.
func (u *dashboardUser) submit(path, want string, fields ...string) string {
	u.t.Helper()
	form := url.Values{"key": {u.key}}
	for field := range slices.Chunk(fields, 2) {
		form.Add(field[0], field[1])
	}
	resp, err := u.web.PostForm("https://"+u.server.Addr().String()+path, form)
	if err != nil {
		u.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if id, isTask := strings.CutPrefix(resp.Request.URL.Path, "/tasks/"); isTask {
		u.awaitTask(cluster.TaskID(id))
		page, failure := readPage(u.web, resp.Request.URL.String(), "")
		body, err = []byte(page), failure
	}
	if _, main, _ := strings.Cut(string(body), "<main"); err != nil || !strings.Contains(main, want) {
		u.t.Fatalf("%s: status %d, %v; the page lacks %q:\n%.2500s", path, resp.StatusCode, err, want, main)
	}
	return string(body)
}

// settle waits until an app has no deployment, and returns it.
func (u *dashboardUser) settle(name cluster.AppName) (app *api.AppInfo) {
	u.t.Helper()
	u.await("the deployment ends", func() bool { return u.server.Store.State().ActiveDeployment(name) == nil })
	app, err := u.client.App(u.t.Context(), name)
	if err != nil {
		u.t.Fatal(err)
	}
	return app
}

func TestDashboardDeliversApps(t *testing.T) {
	u := signInToDashboard(newHost(t))
	repo := forgetest.New(t, cluster.ForgeGitHub).Project("team/shop")
	repo.Commit("main", forgetest.Files{"Procfile": "web: ok\n"})
	u.submit("/new/git", "form-problem", "url", repo.URL, "token", "wrong", "follow", "yes")
	u.submit("/new/git", "shop is live on v1", "url", repo.URL, "token", forgetest.Token, "follow", "yes", "env", "A=1")
	if app := u.settle("shop"); len(repo.Hooks()) != 1 || app.Release.CommitInfo == nil || app.Release.Config["A"].Key == "" {
		t.Errorf("%d webhooks, and the release %+v", len(repo.Hooks()), app.Release)
	}
	u.submit("/apps/shop/source/control", "are paused", "action", "pause")
	u.submit("/apps/shop/reviews", "Review apps are on", "inherit", "A")
	repo.Commit("taxes", forgetest.Files{"Procfile": "web: ok\n", "taxes": "1"})
	u.submit("/apps/shop/reviews/deploy", "branch taxes", "branch", "taxes")
	u.submit("/apps/shop/reviews/off", "Review apps are off")

	u.submit("/new/git", "once is live on v1", "name", "once", "url", repo.URL, "token", forgetest.Token)
	if app := u.settle("once"); !app.Source.Paused || app.Source.Last != nil || app.Release.CommitInfo == nil {
		t.Errorf("without deploys on push, the source is %+v, and the release %+v", app.Source, app.Release)
	}

	u.submit("/new/image", "wiki is live on v1", "image", "wiki:1")
	u.submit("/apps/wiki/scale/web/size", "v2", "memory", "100", "old-memory", "256")
	u.settle("wiki")
	u.submit("/apps/wiki/scale/web/check", "v3", "kind", "http", "path", "/up", "interval", "9s")
	u.settle("wiki")
	u.submit("/apps/wiki/scale/web/check", "v4", "kind", "http")
	if p := u.settle("wiki").Release.Processes["web"]; p.MemoryBytes != 100<<20 || p.Check.Path != "/" || p.Check.Interval != cluster.DefaultCheckInterval {
		t.Errorf("got %+v", p)
	}
	u.submit("/apps/wiki/redeploy", "wiki is live")
	u.submit("/apps/wiki/deploy", "wiki is live", "kind", "promote", "from", "shop", "anyway", "yes")
	if from := u.settle("wiki").Release.PromotedFrom; from != "shop" {
		t.Errorf("it was promoted from %q", from)
	}
	u.submit("/apps/wiki/redeploy", "Restarting")

	var canary sync.WaitGroup
	canary.Go(func() {
		u.submit("/apps/shop/deploy", "shop is live on v2", "kind", "image", "image", "wiki:2", "canary", "20")
	})
	u.await("the canary serves", func() bool {
		app, err := u.server.Store.State().App("shop")
		return err == nil && app.Canary != nil && !app.Canary.Since.IsZero()
	})
	u.submit("/apps/shop/deploys/"+string(u.active("shop"))+"/promote", "v2")
	canary.Wait()

	plan := u.submit("/new/compose/plan", "Apply project mail?", "template", "mailpit", "name", "mail")
	u.submit("/new/compose/plan", "https://mail.example.com", "template", "mailpit", "name", "mail", "domain", "Mail.example.com")
	u.submit("/new/compose/apply", "review the new plan", "template", "mailpit", "name", "mail", "plan", "another")
	u.submit("/new/compose/apply", "Project mail is applied", "template", "mailpit", "name", "mail", "plan", hiddenField(plan, "plan"))
}

func TestDashboardRunsTheCluster(t *testing.T) {
	u := signInToDashboard(newHost(t))
	u.createApp("blog")
	bucket := httptest.NewServer(&fakes3.Server{Objects: map[string][]byte{}})
	defer bucket.Close()
	u.submit("/backups", "Backups go to a bucket", "url", bucket.URL+"/backups", "key-id", "id", "secret", "secret", "region", "here")
	u.submit("/backups/key", "AGE-SECRET-KEY-")
	u.submit("/backups/remove", "No off-site backups")

	certificate, key := selfSigned(t, "*.shop.example.com")
	u.submit("/apps/blog/domains", "on the Certificates page", "host", "*.shop.example.com")
	u.submit("/certificates", "The certificate is in use", "certificate", strings.ReplaceAll(certificate, "\n", "\r\n"), "private-key", key)
	u.submit("/apps/blog/domains", "uploaded", "host", "*.shop.example.com")

	u.submit("/settings/builds", `value="33m"`, "build-time", "33m")
	u.submit("/settings/backups", `value="03:30"`, "backup-time", "3:30", "backup-days", "30")
	u.submit("/registries", "registry.example.com</th>", "registry", "registry.example.com", "username", "ci", "password", "right", "app", "blog")
	u.submit("/registries/remove?registry=registry.example.com&app=blog", "No registry logins")
	u.submit("/apps/blog/ports", "192.0.2.0/24</td>", "port", "2222", "target", "22", "allow", "192.0.2.0/24")
	u.submit("/apps/blog/ports/2222/close", "Public ports")
	u.submit("/tokens/new", "cannot outlive your session", "name", "ci", "scope", "read", "days", "90")
}
