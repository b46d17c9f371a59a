package server

import (
	"context"
	"encoding/base64"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
)

// These routes are open to agent tokens. Before adding one, check that it returns no secret, and removes nothing.
const (
	agentsRead = `whoami logout status list-routes get-openapi list-apps list-app-summaries show-app list-processes settle
		list-releases show-release read-release-output list-deployments watch-deployment diagnose list-builds show-build read-build-log
		read-logs search-logs get-metrics list-events follow-events list-alerts list-nodes list-config list-domains list-ports
		list-autoscale list-jobs list-job-runs list-runs list-volumes list-projects show-project list-project-config plan-project preview`
	agentsWrite = `create-app update-app deploy preview-deploy rebuild cancel-build cancel-deployment promote-deployment rollback scale
		restart adjust-process set-autoscale change-config prepare-project apply-service deploy-archive`
)

func (h *host) agentToken(by *api.Client, r cluster.Restriction, apps ...cluster.AppName) string {
	h.t.Helper()
	made, err := by.CreateToken(h.t.Context(), api.CreateToken{Name: "coder", Scope: cluster.ScopeDeploy, Restriction: r, Apps: apps})
	h.must(err)
	return made.Text
}

// storeMarkers puts a secret into every place that keeps one, and returns them by place.
func (h *host) storeMarkers() map[string]string {
	ctx, c := h.t.Context(), h.client
	markers := map[string]string{}
	mark := func(place string) cluster.Redacted {
		markers[place] = "right-marker-of-" + place
		return cluster.Redacted(markers[place])
	}
	h.agent.disk.with(func() { h.agent.disk.dump = "empty" }) // makes the stub run database scripts
	h.createApp("blog")
	h.mustDeploy("blog", map[string]string{"Procfile": "web: ok\n"})
	h.change(c.ChangeConfig(ctx, "blog", assignments("SECRET="+mark("variable").Reveal(), "COPY:=is ${SECRET}")))
	h.must(errorOf(c.CreateService(ctx, api.CreateService{Kind: "valkey", Name: "db", Plan: "tiny"}, nil)))
	h.change(c.Link(ctx, "blog", api.CreateLink{To: "db"}))
	text := strings.NewReplacer("hunter2", mark("environment").Reveal(), "pw=", mark("mounted-file").Reveal()).Replace(shopFile)
	project := h.translate(text)
	project.File = &api.ProjectFile{Compose: "# " + mark("compose-file"), Env: "A=" + mark("env-file")}
	h.must(h.applySteps(project, 1000))
	h.must(h.share("shop", "SHARED="+mark("shared-variable").Reveal()))
	h.must(errorOf(c.LogInToRegistry(ctx, api.RegistryCredentials{Registry: "registry.example.com", Username: "ci", Password: mark("registry")})))
	h.must(errorOf(c.ChangeTraffic(ctx, "blog", api.ChangeTraffic{User: new("team"), Password: mark("basic-auth")})))
	database, err := c.ServiceURL(ctx, "db")
	h.must(err)
	parsed, err := url.Parse(string(database.URL))
	h.must(err)
	markers["database"], _ = parsed.User.Password()
	markers["generated"] = h.configOf("shop-web")["SECRET"]
	return markers
}

// callRoute sends a valid request, as far as the samples of the bad input tests have one, and returns the headers and
// the body of the response. It ends streams after a while.
func (h *host) callRoute(web *http.Client, r *rest.Route, app cluster.AppName, token string) (status int, response string) {
	st := h.server.Store.State()
	id := "b-1"
	for x := range st.Deployments(app) {
		id = string(x.ID)
	}
	for b := range st.Builds(app) {
		if strings.Contains(r.Path, "/builds/") {
			id = string(b.ID)
		}
	}
	path := strings.NewReplacer("{app}", string(app), "{id}", id, "{key}", "SECRET", "{version}", "1", "{type}", "web", "{project}", "shop",
		"{other}", "shop", "{volume}", "data", "{", "", "}", "").Replace(r.Path)
	if r.Query != "" {
		path += "?" + r.Query
	}
	ctx, cancel := context.WithTimeout(h.t.Context(), 20*time.Second)
	defer cancel()
	body := bodies[appRoutes.Replace(r.Name)]
	req, err := http.NewRequestWithContext(ctx, r.Method, "https://"+h.server.Addr().String()+path, strings.NewReader(body))
	h.must(err)
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", rest.JSONType)
	res, err := web.Do(req)
	if err != nil {
		h.t.Fatalf("%s: %v", r.Name, err)
	}
	defer res.Body.Close()
	var all strings.Builder
	h.must(res.Header.Write(&all))
	_, _ = io.Copy(&all, res.Body) // a stream ends with the timeout
	return res.StatusCode, all.String()
}

// leaked returns the places whose markers are in a response, as text or in base64.
func leaked(markers map[string]string, response string) (places []string) {
	for place, marker := range markers {
		forms := []string{marker}
		for skip := range 3 { // the encoding depends on the marker's offset
			forms = append(forms, base64.StdEncoding.EncodeToString([]byte(marker[skip:skip+(len(marker)-skip)/3*3])))
		}
		if slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(response, form) }) {
			places = append(places, place)
		}
	}
	return places
}

// The routes come from the live table, so a new one is covered without a change of this test.
func TestNoRouteRevealsASecretToAnAgent(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		markers, apps := h.storeMarkers(), []cluster.AppName{"blog", "db", "shop-web"}
		routes, err := h.client.Routes(t.Context())
		h.must(err)
		web := &http.Client{Transport: h.transport()}
		defer web.CloseIdleConnections()

		var found []string // the same requests do reveal the markers to a developer
		developer := h.agentToken(h.client, "")
		for _, r := range routes {
			for _, app := range apps {
				if r.Method == http.MethodGet {
					_, response := h.callRoute(web, &r, app, developer)
					found = append(found, leaked(markers, response)...)
				}
			}
		}
		for _, place := range strings.Fields("variable environment generated shared-variable database compose-file env-file") {
			if !slices.Contains(found, place) {
				t.Errorf("not even a developer gets the marker of %s", place)
			}
		}

		owner := h.invite(api.CreateUser{Name: "maria", Role: cluster.RoleOwner})
		sent, succeeded := 0, map[string]bool{}
		for _, c := range []struct {
			by          *api.Client
			restriction cluster.Restriction
			apps        []cluster.AppName
			open        string
		}{
			{owner, cluster.RestrictionAgentRead, nil, agentsRead},
			{h.client, cluster.RestrictionAgent, apps, agentsRead + " " + agentsWrite},
			{owner, cluster.RestrictionAgent, nil, agentsRead + " " + agentsWrite},
		} {
			token := h.agentToken(c.by, c.restriction, c.apps...)
			for _, r := range routes {
				for _, app := range apps {
					if app != apps[0] && !r.App {
						break
					}
					status, response := h.callRoute(web, &r, app, token)
					sent++
					if places := leaked(markers, response); places != nil {
						t.Errorf("%s of %s reveals to %s: %v", r.Name, app, c.restriction, places)
					}
					closed := status == http.StatusForbidden && strings.Contains(response, "which cannot call "+r.Name)
					if want := !r.Public && !slices.Contains(strings.Fields(c.open), r.Name); closed != want {
						t.Errorf("%s is closed to %s: %t, want %t: %.500s", r.Name, c.restriction, closed, want, response)
					}
					if status < http.StatusMultipleChoices {
						succeeded[r.Name] = true
					}
				}
				if r.Name == "logout" {
					token = h.agentToken(c.by, c.restriction, c.apps...)
				}
			}
		}
		t.Logf("%d routes, %d markers, %d requests; %d routes succeeded", len(routes), len(markers), sent, len(succeeded))
		if len(succeeded) < len(strings.Fields(agentsRead)) {
			t.Errorf("only %d routes succeeded, so most responses were errors", len(succeeded))
		}
	})
}

// The dashboard accepts any token as its cookie, and has no rights besides that token's.
func TestTheDashboardRevealsNoSecretToAnAgent(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		markers := h.storeMarkers()
		agent := h.agentToken(h.client, cluster.RestrictionAgent)
		wantKind(t, errorOf(h.as(agent).CreateLoginLink(t.Context())), cluster.KindForbidden, "agent_scope")
		site := &url.URL{Scheme: "https", Host: h.server.Addr().String()}
		for _, token := range []string{h.agentToken(h.client, ""), agent} {
			u := &dashboardUser{host: h, web: h.browser()}
			name := "__Host-paas-" + strings.ToLower(string(h.server.Store.State().Settings().ID))
			u.web.Jar.SetCookies(site, []*http.Cookie{{Name: name, Value: token}})
			page, err := readPage(u.web, site.String()+"/apps/blog/config", "")
			if u.key = hiddenField(page, "key"); err != nil || u.key == "" {
				t.Fatalf("the page has no form: %v\n%s", err, page)
			}
			for _, path := range []string{"/projects/shop/file", "/projects/shop/config/SHARED/reveal", "/apps/blog/config/SECRET/reveal",
				"/apps/db/connect/url"} {
				if places := leaked(markers, u.submit(path, "")); (places == nil) != (token == agent) {
					t.Errorf("%s reveals %v; the token is the agent's: %t", path, places, token == agent)
				}
			}
		}
	})
}

func TestAnAgentOperatesItsAppAndEventsNameIt(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		h.createApp("blog")
		h.createApp("shop")
		maria := h.invite(api.CreateUser{Name: "maria", Role: cluster.RoleDeveloper})
		admin := h.client
		h.client = h.as(h.agentToken(maria, cluster.RestrictionAgent, "blog"))
		h.mustDeploy("blog", map[string]string{"Procfile": "web: ok\n"})
		h.change(h.client.ChangeConfig(ctx, "blog", assignments("A=1")))
		wantKind(t, errorOf(h.client.ChangeConfig(ctx, "blog", assignments("-A"))), cluster.KindForbidden, "agent_scope")
		wantKind(t, errorOf(h.client.DeployImage(ctx, "blog", api.DeployImage{Image: "web:1", Config: new(assignments("-A"))}, nil)),
			cluster.KindForbidden, "agent_scope")
		h.change(h.client.Rollback(ctx, "blog", api.Rollback{To: 1}))
		h.scale("blog", "web", 2)
		wantKind(t, errorOf(h.client.App(ctx, "shop")), cluster.KindForbidden, "role")

		events, err := admin.Events(ctx, "blog", 100)
		h.must(err)
		if n := len(slices.DeleteFunc(events, func(e cluster.Event) bool { return e.Actor != "maria via coder" })); n < 4 {
			t.Errorf("%d events name the user and the token", n)
		}
		h.must(errorOf(admin.UpdateUser(ctx, "maria", api.UpdateUser{Role: new(cluster.RoleViewer)})))
		wantKind(t, h.client.Restart(ctx, "blog", api.Restart{}), cluster.KindForbidden, "role")
	})
}

func TestAnAgentAppliesAComposeFileButRemovesNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.agent.disk.with(func() { h.agent.disk.dump = "empty" })
		admin := h.client
		agent := h.as(h.agentToken(admin, cluster.RestrictionAgent))
		h.client = agent
		file := strings.Replace(shopFile, `x-paas: {tcp: [{port: "16379:6379", allow: [192.0.2.1]}]}`, "", 1)
		file = strings.Replace(file, "services:\n", "services:\n  db:\n    x-paas: {managed: {kind: valkey, plan: tiny}}\n", 1)
		fromDisk := func(text string) api.Project { // only a pasted file is stored
			p := h.translate(text)
			p.File = nil
			return p
		}
		h.must(h.applySteps(fromDisk(file), 1000))
		file = strings.Replace(file, "hunter2", "hunter3", 1)
		h.must(h.applySteps(fromDisk(file), 1000))
		if plan, text := h.plan(fromDisk(file)); plan.Changed() {
			t.Fatalf("the plan is not empty: %s", text)
		}

		refused := func(p api.Project, reason string) {
			t.Helper()
			before := h.server.Store.State().Index()
			_, plan := h.plan(p)
			if err := h.applySteps(p, 1000); err == nil || !strings.Contains(plan, reason) || h.server.Store.State().Index() != before {
				t.Errorf("want the refusal %q and no change: %v\n%s", reason, err, plan)
			}
		}
		for removed, reason := range map[string]string{"KEY: hunter3, ": "removes variable KEY",
			"domains: [shop.example.com], ": "cannot remove anything", "volumes: [data:/shared]": "at /shared from shop-migrate"} {
			refused(fromDisk(strings.Replace(file, removed, "", 1)), reason)
		}
		pruned := fromDisk(strings.Replace(file, "  db:\n    x-paas: {managed: {kind: valkey, plan: tiny}}\n", "", 1))
		pruned.Prune = true
		refused(pruned, "which cannot remove")

		h.client = admin
		h.apply(file)
		h.client = agent
		refused(fromDisk(strings.Replace(file, "hunter3", "hunter4", 1)), "the stored Compose file")
	})
}
