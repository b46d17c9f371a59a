package projects_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/internal/testutil/fixture"
	"paas/project"
	"paas/project/compose"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func TestAddressVariablesFollowTheMainDomain(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		const file = `services: {web: {image: "web:1", ports: ["80"], environment: {HOST: $SERVICE_FQDN_WEB}}}`
		h := servertest.NewHost(t)
		h.Apply(file)
		for _, d := range []api.AddDomain{{Host: "old.example.com", Redirect: "shop-web.localhost"}, {Host: "z.example.com"}, {Host: "a.example.com"}} {
			if _, err := h.Client.AddDomain(t.Context(), "shop-web", d); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			synctest.Wait()
		}
		h.WantPlan(file, "the added domain z.example.com is used for SERVICE_FQDN_WEB")
		listed := strings.Replace(file, "ports:", "x-paas: {domains: [own.example.com]}, ports:", 1)
		for _, step := range [][2]string{{file, "z.example.com"}, {listed, "own.example.com"}, {file, "z.example.com"}} {
			h.Apply(step[0])
			if h.ConfigOf("shop-web")["HOST"] != step[1] {
				t.Errorf("got %v, want %s", h.ConfigOf("shop-web"), step[1])
			}
		}
		h.WantPlan(strings.Replace(file, "ports:", "pull_policy: always, ports:", 1), "pull again", "pull_policy")
	})
}

func TestANewDomainRebuildsAServiceThatEmbedsIt(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		dir := fixture.Dir(t, map[string]string{"Dockerfile": "FROM base", "Procfile": "web: ok",
			"compose.yaml": `{name: shop, services: {web: {ports: ["80"], build: {args: {URL: $SERVICE_URL_WEB}}}}}`})
		file, err := compose.Load(t.Context(), compose.Options{Dir: dir, Lookup: func(string) (string, bool) { return "", false }})
		if err != nil {
			t.Fatal(err)
		}
		builds := func() bool {
			plan, _ := h.Plan(file.Project)
			if _, err := project.Apply(t.Context(), h.Client, file, plan, func(string) func(api.Progress) { return nil }); err != nil {
				t.Fatal(err)
			}
			return plan.Services[0].NeedsSource
		}
		if !builds() || builds() {
			t.Error("want one build for two applies")
		}
		if _, err := h.Client.AddDomain(t.Context(), "shop-web", api.AddDomain{Host: "shop.example.com"}); err != nil || !builds() || builds() {
			t.Errorf("want one build for the new domain: %v", err)
		}
	})
}

func TestAReleaseKeepsAKeyedDigestOfItsBuild(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		dir := fixture.Dir(t, map[string]string{"Dockerfile": "FROM base", "Procfile": "web: ok",
			"compose.yaml": `{name: shop, services: {web: {ports: ["80"], build: {args: {PIN: "1234"}}}}}`})
		file, err := compose.Load(ctx, compose.Options{Dir: dir, Lookup: func(string) (string, bool) { return "", false }})
		h.Must(err)
		plan, _ := h.Plan(file.Project)
		h.Must(servertest.ErrorOf(project.Apply(ctx, h.Client, file, plan, func(string) func(api.Progress) { return nil })))
		r := h.CurrentRelease("shop-web")
		plain := file.Project.Services[0].Build.Digest
		if r.SourceDigest == "" || r.SourceDigest == plain {
			t.Errorf("the release has the digest %q", r.SourceDigest)
		}
		older, err := h.Server.Store.Propose(ctx, command.CreateRelease{By: control.Platform(), App: r.App, Image: r.Image,
			Processes: r.Processes, Rollout: r.Rollout, Declaration: r.Declaration, Origin: r.Origin, SourceDigest: plain, Description: "Apply"})
		h.Must(err)
		h.Must(h.Client.WatchDeployment(ctx, r.App, older.Deployment, func(api.Progress) {}))
		if plan, _ := h.Plan(file.Project); plan.Services[0].NeedsSource {
			t.Error("a release with the digest of an earlier version is built again")
		}
	})
}

func TestARevertedFailureNoLongerAffectsTheStatus(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		for i, step := range []struct {
			build, command string
			want           api.AppStatus
		}{
			{"ok", "ok", api.AppIsHealthy}, {"fail", "ok", api.AppHasFailedBuild}, {"ok", "ok", api.AppIsHealthy},
			{"ok", "crash 1", api.AppHasFailedRelease}, {"ok", "ok", api.AppIsHealthy},
		} {
			time.Sleep(time.Second)
			dir := fixture.Dir(t, map[string]string{"Dockerfile": "FROM base", "Procfile": "web: ok", "build": step.build,
				"compose.yaml": `{name: shop, services: {web: {ports: ["80"], build: ., command: ` + step.command + `}}}`})
			file, err := compose.Load(t.Context(), compose.Options{Dir: dir, Lookup: func(string) (string, bool) { return "", false }})
			h.Must(err)
			plan, _ := h.Plan(file.Project)
			_, failure := project.Apply(t.Context(), h.Client, file, plan, func(string) func(api.Progress) { return nil })
			app, err := h.Client.App(t.Context(), "shop-web")
			h.Must(err)
			d, err := h.Client.Diagnose(t.Context(), app.Name)
			h.Must(err)
			alerts, diagnosed := h.Server.Store.State().OpenFailures(app.Name).Any(), d.Build != "" || d.Deployment != ""
			if app.Status() != step.want || app.Current != 1 || alerts != (failure != nil) || diagnosed != alerts {
				t.Errorf("step %d: %s is %s after %v, with alert %t and %+v", i, app.Current, app.Status(), failure, alerts, d)
			}
		}
	})
}

func TestTurningAssetsOffBuildsTheSameSourceAgain(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		for i, step := range []struct {
			assets string
			builds int
		}{{"public", 1}, {"none", 2}, {"none", 2}} {
			dir := fixture.Dir(t, map[string]string{"web/Dockerfile": "FROM base", "web/Procfile": "web: ok",
				"compose.yaml": `{name: shop, services: {web: {ports: ["80"], build: web, x-paas: {assets: ` + step.assets + `}}}}`})
			file, err := compose.Load(t.Context(), compose.Options{Dir: dir, Lookup: func(string) (string, bool) { return "", false }})
			h.Must(err)
			plan, _ := h.Plan(file.Project)
			h.Must(servertest.ErrorOf(project.Apply(t.Context(), h.Client, file, plan, func(string) func(api.Progress) { return nil })))
			if got := len(slices.Collect(h.Server.Store.State().Builds("shop-web"))); got != step.builds {
				t.Errorf("step %d: %d builds, want %d", i, got, step.builds)
			}
		}
	})
}
