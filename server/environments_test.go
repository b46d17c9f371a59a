package server

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
)

const clonedFile = `
services:
  web:
    image: web:1
    ports: ["3000"]
    deploy: {replicas: 2}
    environment:
      SMTP_URL: smtp://mailer:hunter2hunter2@mail.example.org
      MODE: production
      SECRET: $SERVICE_PASSWORD_APP
      SITE: $SERVICE_URL_WEB
      STORE: store://app:$SERVICE_PASSWORD_APP@store:9000/x
      QUEUE: $SERVICE_DATABASE_URL_DB
      FROM: shop@shop.example.com
    configs: [{source: settings, target: /etc/settings}, {source: mail, target: /etc/mail}]
    depends_on: {db: {condition: service_started}, migrate: {condition: service_completed_successfully}}
    x-paas: {domains: [shop.example.com], traffic: {sign_in: true}}
  store:
    image: store:1
    volumes: [rows:/rows]
    x-paas: {tcp: [{port: "16379:6379", allow: [192.0.2.1]}], domains: []}
  migrate: {image: "web:1", command: exit 0}
  db: {image: valkey/valkey, x-paas: {managed: {plan: tiny}}}
jobs:
  report: {image: "web:1", command: ok, triggers: {schedule: [{cron: "* * * * *"}]}}
configs:
  settings: {content: "pw=$SERVICE_PASSWORD_APP"}
  mail: {content: "url=smtp://mailer:hunter2hunter2@mail.example.org"}
`

// runTask runs one step to its end, and returns its error.
func (h *host) runTask(c *api.Client, step api.TaskStep) error {
	task, err := c.StartTask(h.t.Context(), api.StartTask{Steps: []api.TaskStep{step}})
	if err != nil {
		return err
	}
	if task = h.awaitTask(task.ID); task.Error != nil {
		return task.Error
	}
	return nil
}

func (h *host) clone(in api.CloneProject) *api.ClonePlan {
	h.t.Helper()
	plan, err := h.client.PlanClone(h.t.Context(), in)
	h.must(err)
	in.IfPlan = plan.ID
	h.must(h.runTask(h.client, api.TaskStep{Clone: &in}))
	return plan
}

func (h *host) currentRelease(name cluster.AppName) *cluster.Release {
	h.t.Helper()
	st := h.server.Store.State()
	app, err := st.App(name)
	h.must(err)
	r, err := st.Release(name, app.Current)
	h.must(err)
	return r
}

func TestACloneSharesNothingWithItsSource(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		h.apply(clonedFile)
		h.createApp("billing")
		h.change(h.client.Link(t.Context(), "shop-web", api.CreateLink{To: "billing"}))
		h.configure("shop-web", "JOBS:=${QUEUE}/2")
		h.must(h.share("shop", "SENTRY_DSN=dsn", "STRIPE_KEY=live"))
		plan := h.clone(api.CloneProject{From: "shop", Environment: "staging", Inherit: []string{"SENTRY_*", "MODE", "FROM", "JOBS", "QUE*", "/etc/settings"}})
		text, _ := json.Marshal(plan)
		if !slices.Equal(plan.Omitted, []string{"/etc/mail", "SMTP_URL", "STRIPE_KEY"}) || strings.Contains(string(text), "hunter2") ||
			!strings.Contains(string(text), "link to billing is left out") || !strings.Contains(string(text), "port 16379 is left out") {
			t.Errorf("the plan: %s", text)
		}
		source, got := h.configOf("shop-web"), h.configOf("shop-staging-web")
		h.wantConfig("shop-staging-web", "MODE=production", "SENTRY_DSN=dsn", "FROM=shop@shop.example.com", "-SMTP_URL", "-STRIPE_KEY",
			"-BILLING_URL", "STORE=store://app:"+got["SECRET"]+"@store:9000/x", "JOBS="+got["QUEUE"]+"/2", "QUEUE="+got["REDIS_URL"])
		if len(got["SECRET"]) != len(source["SECRET"]) || got["SECRET"] == source["SECRET"] ||
			!strings.Contains(got["SITE"], "//shop-staging-web.") || !strings.Contains(got["QUEUE"], "@shop-staging-db.internal") {
			t.Errorf("the source has %v, and the clone %v", source, got)
		}
		passTime(10 * time.Minute)
		st, web := h.server.Store.State(), h.currentRelease("shop-staging-web")
		if web.Image != h.currentRelease("shop-web").Image || len(web.Files) != 1 || h.agent.running("shop-staging-web") != 1 ||
			!st.TrafficOf(st.LookupApp("shop-staging-web")).RequiresSignIn() {
			t.Errorf("web: %+v, with %d replicas", web, h.agent.running("shop-staging-web"))
		}
		runs := func(app cluster.AppName) int { return st.LookupApp(app).Jobs["main"].Runs }
		if runs("shop-staging-report") != 0 || runs("shop-report") == 0 || runs("shop-staging-migrate") != 1 {
			t.Errorf("runs: %d of the cloned job, %d of the cloned migration", runs("shop-staging-report"), runs("shop-staging-migrate"))
		}
		for _, app := range st.Members("shop-staging") {
			for _, l := range app.Links {
				if !app.SameProject(st.LookupApp(l.To)) || len(app.Ports) > 0 {
					t.Errorf("%s has a link to %s, and the ports %v", app.Name, l.To, app.Ports)
				}
			}
		}
		if _, err := st.Volume("shop-staging-store", "rows"); err != nil || len(slices.Collect(st.DomainsOf("shop-staging-web"))) > 0 {
			t.Errorf("the volume: %v; or it has a custom domain", err)
		}
		h.wantError(h.client.DestroyProject(t.Context(), "shop", "shop", false), cluster.KindConflict, "environment shop-staging")
	})
}

func TestABadCloneChangesNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		h.apply(clonedFile)
		h.configure("shop-web", "TITLE:=${MODE}")
		h.createApp("shop-taken-web")
		for fragment, in := range map[string]api.CloneProject{
			"is not valid": {From: "shop", Environment: "Staging"}, "pull requests": {From: "shop", Environment: "pr-1"},
			"no project": {From: "shp", Environment: "a"}, "no variable": {From: "shop", Environment: "a", Inherit: []string{"MOD"}},
			"TITLE needs MODE": {From: "shop", Environment: "a", Inherit: []string{"TITLE"}}, "the app exists": {From: "shop", Environment: "taken"},
			"has changed": {From: "shop", Environment: "a", IfPlan: "0"},
		} {
			if err := h.runTask(h.client, api.TaskStep{Clone: &in}); err == nil || !strings.Contains(err.Error(), fragment) {
				t.Errorf("want %q: %v", fragment, err)
			}
		}
		if all, err := h.client.Projects(t.Context()); err != nil || len(all) != 1 {
			t.Errorf("%+v, %v", all, err)
		}
	})
}

func TestACloneRestoresDataAcrossRestarts(t *testing.T) {
	for _, event := range []string{"project.created", "copy.started", "copy.finished", "volume.attached", "release.created"} {
		t.Run(event, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				h, ctx := newHostWithDatabases(t), t.Context()
				h.apply(clonedFile)
				h.must(errorOf(h.client.BackUp(ctx, "shop-store", "rows", api.BackUp{Action: api.BackUpNow}, nil)))
				passTime(time.Minute)
				since := h.server.Store.State().Index()
				id := h.startTask(h.client, api.TaskStep{Clone: &api.CloneProject{From: "shop", Environment: "staging", CopyData: true}})
				h.must(h.server.Until(ctx, func(st *cluster.State) (bool, error) {
					return slices.ContainsFunc(slices.Collect(st.EventsSince(since)), func(e *cluster.Event) bool { return e.Action == event }), nil
				}))
				h.restart()
				h.wantTask(id, cluster.TaskSucceeded)
				st := h.server.Store.State()
				copies := slices.DeleteFunc(slices.Collect(st.EventsSince(since)), func(e *cluster.Event) bool { return e.Action != "copy.finished" })
				if p, _ := st.Project("shop-staging"); len(copies) != 2 || p.Cloning != "" || h.latestOf("shop-staging-web") != 1 {
					t.Errorf("%d copies; web is at %s; %+v", len(copies), h.latestOf("shop-staging-web"), p)
				}
			})
		})
	}
}

func TestADeveloperOfAProjectClonesComparesAndPromotesIt(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithDatabases(t), t.Context()
		h.adoptedShop()
		h.configure("web", "TOKEN=a")
		ann := h.invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
		h.must(h.runTask(ann, api.TaskStep{Clone: &api.CloneProject{From: "shop", Environment: "staging"}}))
		h.mustDeploy("shop-staging-web", map[string]string{"Procfile": "web: ok newer"})
		h.configure("shop-staging-web", "TOKEN=b")
		differences := func() (all []string) {
			list, err := ann.DiffProjects(ctx, "shop-staging", "shop")
			h.must(err)
			for _, d := range list {
				all = append(all, d.Service+" "+d.Subject)
			}
			return all
		}
		if got := differences(); fmt.Sprint(got) != "[web command of web web image web variable TOKEN]" {
			t.Errorf("differences: %q", got)
		}
		plan, err := ann.PlanPromotion(ctx, api.PromoteProject{From: "shop-staging", To: "shop"})
		if h.must(err); fmt.Sprint(plan.Releases()) != "map[web:v3]" {
			t.Fatalf("%+v", plan)
		}
		planned := h.currentRelease("shop-staging-web").Image
		h.mustDeploy("shop-staging-web", map[string]string{"Procfile": "web: ok newest"})
		h.must(h.runTask(ann, api.TaskStep{PromoteProject: &api.PromoteProject{From: "shop-staging", To: "shop", Releases: plan.Releases()}}))
		if h.wantConfig("web", "TOKEN=a"); h.currentRelease("web").Image != planned || h.latestOf("api") != 1 {
			t.Errorf("web runs %+v, and api is at %s", h.currentRelease("web"), h.latestOf("api"))
		}
		h.must(errorOf(h.client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
		if got := differences(); slices.Contains(got, "web variable TOKEN") {
			t.Errorf("values of a protected project are compared: %q", got)
		}
	})
}

func TestAPromotionRunsMigrationsFirst(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		h.apply(clonedFile)
		h.clone(api.CloneProject{From: "shop", Environment: "staging"})
		for _, app := range []cluster.AppName{"shop-staging-web", "shop-staging-migrate"} {
			h.images.got = "newer"
			h.must(errorOf(h.client.DeployImage(t.Context(), app, api.DeployImage{Image: "web:2"}, nil)))
		}
		h.must(h.runTask(h.client, api.TaskStep{PromoteProject: &api.PromoteProject{From: "shop-staging", To: "shop"}}))
		results, web := h.server.Store.State().LookupApp("shop-migrate").Jobs["main"].Results, h.currentRelease("shop-web")
		if len(results) != 2 || web.PromotedFrom != "shop-staging-web" || len(web.Files) != 2 || web.CreatedAt.Before(results[1].RecordedAt) {
			t.Errorf("runs %+v, then %+v", results, web)
		}
	})
}

func TestADestroyedEnvironmentCanBeClonedAgain(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithDatabases(t), t.Context()
		h.apply(clonedFile)
		ann := h.invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleOperator}})
		request := api.CloneProject{From: "shop", Environment: "staging"}
		plan, err := ann.PlanClone(ctx, request)
		h.must(err)
		h.clone(api.CloneProject{From: "shop", Environment: "staging", Inherit: plan.Secrets})
		db := h.server.Store.State().LookupApp("shop-staging-db")
		h.must(errorOf(h.client.BackUp(ctx, db.Name, db.Service.Volume(), api.BackUp{Action: api.BackUpNow}, nil)))
		h.must(cmp.Or(h.share("shop-staging", "OLD=1", "BOTH=old"), h.share("shop", "BOTH=new")))
		request.Inherit = []string{"BOTH"}
		inherited := h.configOf("shop-staging-web")

		h.must(ann.DestroyProject(ctx, "shop-staging", "shop-staging", true))
		h.await("the name is free", func() bool { return errorOf(ann.PlanClone(ctx, request)) == nil })
		h.must(h.runTask(ann, api.TaskStep{Clone: &request}))
		if now := h.configOf("shop-staging-web"); now["OLD"] != "" || now["BOTH"] != "new" || now["SECRET"] == "" || now["SECRET"] == inherited["SECRET"] {
			t.Errorf("the new clone has %v, and the earlier one had %v", now, inherited)
		}

		h.must(ann.DestroyProject(ctx, "shop-staging", "shop-staging", false))
		h.wantError(errorOf(ann.PlanClone(ctx, request)), cluster.KindConflict, "has left the volume")
	})
}

func TestADeveloperGetsNoFileOfAProtectedProjectByCloningIt(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithDatabases(t), t.Context()
		h.apply(clonedFile)
		h.must(errorOf(h.client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
		ann := h.invite(api.CreateUser{Name: "ann", Role: cluster.RoleDeveloper})
		h.must(h.runTask(ann, api.TaskStep{Clone: &api.CloneProject{From: "shop", Environment: "staging"}}))
		if files := h.currentRelease("shop-staging-web").Files; len(files) > 0 {
			t.Errorf("the clone has the files %+v", files)
		}
	})
}

func TestAnImageWithAnAddressOfItsProjectIsNotPromotedUnasked(t *testing.T) {
	t.Parallel()
	f, ctx := followProject(newHostWithDatabases(t)), t.Context()
	built := strings.Replace(committedFile, "build: worker", "build: {context: worker, args: {API: $SERVICE_URL_WEB}}", 1)
	f.push(forgetest.Files{"compose.yaml": built + committedDatabase}, cluster.CommitDeployed)
	if plan := f.clone(api.CloneProject{From: "shop", Environment: "staging"}); !strings.Contains(fmt.Sprint(plan.Notes), "values of API") {
		t.Errorf("the notes are %v", plan.Notes)
	}
	f.push(forgetest.Files{"worker/Procfile": "web: ok newer"}, cluster.CommitDeployed)
	_, err := f.client.PlanPromotion(ctx, api.PromoteProject{From: "shop", To: "shop-staging"})
	f.wantError(err, cluster.KindConflict, "for API")
}
