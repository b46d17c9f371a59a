//go:build slow

package projects_test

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
	"paas/server/servertest"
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

func TestACloneSharesNothingWithItsSource(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply(clonedFile)
		h.CreateApp("billing")
		h.Change(h.Client.Link(t.Context(), "shop-web", api.CreateLink{To: "billing"}))
		h.Configure("shop-web", "JOBS:=${QUEUE}/2")
		h.Must(h.Share("shop", "SENTRY_DSN=dsn", "STRIPE_KEY=live"))
		plan := h.CloneProject(api.CloneProject{From: "shop", Environment: "staging", Inherit: []string{"SENTRY_*", "MODE", "FROM", "JOBS", "QUE*", "/etc/settings"}})
		text, _ := json.Marshal(plan)
		if !slices.Equal(plan.Omitted, []string{"/etc/mail", "SMTP_URL", "STRIPE_KEY"}) || strings.Contains(string(text), "hunter2") ||
			!strings.Contains(string(text), "link to billing is left out") || !strings.Contains(string(text), "port 16379 is left out") {
			t.Errorf("the plan: %s", text)
		}
		source, got := h.ConfigOf("shop-web"), h.ConfigOf("shop-staging-web")
		h.WantConfig("shop-staging-web", "MODE=production", "SENTRY_DSN=dsn", "FROM=shop@shop.example.com", "-SMTP_URL", "-STRIPE_KEY",
			"-BILLING_URL", "STORE=store://app:"+got["SECRET"]+"@store:9000/x", "JOBS="+got["QUEUE"]+"/2", "QUEUE="+got["REDIS_URL"])
		if len(got["SECRET"]) != len(source["SECRET"]) || got["SECRET"] == source["SECRET"] ||
			!strings.Contains(got["SITE"], "//shop-staging-web.") || !strings.Contains(got["QUEUE"], "@shop-staging-db.internal") {
			t.Errorf("the source has %v, and the clone %v", source, got)
		}
		servertest.PassTime(10 * time.Minute)
		st, web := h.Server.Store.State(), h.CurrentRelease("shop-staging-web")
		if web.Image != h.CurrentRelease("shop-web").Image || len(web.Files) != 1 || h.Agent.Running("shop-staging-web") != 1 ||
			!st.TrafficOf(st.LookupApp("shop-staging-web")).RequiresSignIn() {
			t.Errorf("web: %+v, with %d replicas", web, h.Agent.Running("shop-staging-web"))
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
		h.WantError(h.Client.DestroyProject(t.Context(), "shop", "shop", false), cluster.KindConflict, "environment shop-staging")
	})
}

func TestABadCloneChangesNothing(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply(clonedFile)
		h.Configure("shop-web", "TITLE:=${MODE}")
		h.CreateApp("shop-taken-web")
		for fragment, in := range map[string]api.CloneProject{
			"is not valid": {From: "shop", Environment: "Staging"}, "pull requests": {From: "shop", Environment: "pr-1"},
			"no project": {From: "shp", Environment: "a"}, "no variable": {From: "shop", Environment: "a", Inherit: []string{"MOD"}},
			"TITLE needs MODE": {From: "shop", Environment: "a", Inherit: []string{"TITLE"}}, "the app exists": {From: "shop", Environment: "taken"},
			"has changed": {From: "shop", Environment: "a", IfPlan: "0"},
		} {
			if err := h.RunTask(h.Client, api.TaskStep{Clone: &in}); err == nil || !strings.Contains(err.Error(), fragment) {
				t.Errorf("want %q: %v", fragment, err)
			}
		}
		if all, err := h.Client.Projects(t.Context()); err != nil || len(all) != 1 {
			t.Errorf("%+v, %v", all, err)
		}
	})
}

func TestACloneRestoresDataAcrossRestarts(t *testing.T) {
	for _, event := range []string{"project.created", "copy.started", "copy.finished", "volume.attached", "release.created"} {
		t.Run(event, func(t *testing.T) {
			servertest.InBubble(t, func(t *testing.T) {
				h, ctx := servertest.NewHostWithDatabases(t), t.Context()
				h.Apply(clonedFile)
				h.Must(servertest.ErrorOf(h.Client.BackUp(ctx, "shop-store", "rows", api.BackUp{Action: api.BackUpNow}, nil)))
				servertest.PassTime(time.Minute)
				since := h.Server.Store.State().Index()
				id := h.StartTask(h.Client, api.TaskStep{Clone: &api.CloneProject{From: "shop", Environment: "staging", CopyData: true}})
				h.Must(h.Server.Until(ctx, func(st *cluster.State) (bool, error) {
					return slices.ContainsFunc(slices.Collect(st.EventsSince(since)), func(e *cluster.Event) bool { return e.Action == event }), nil
				}))
				h.Restart()
				h.WantTask(id, cluster.TaskSucceeded)
				st := h.Server.Store.State()
				copies := slices.DeleteFunc(slices.Collect(st.EventsSince(since)), func(e *cluster.Event) bool { return e.Action != "copy.finished" })
				if p, _ := st.Project("shop-staging"); len(copies) != 2 || p.Cloning != "" || h.LatestOf("shop-staging-web") != 1 {
					t.Errorf("%d copies; web is at %s; %+v", len(copies), h.LatestOf("shop-staging-web"), p)
				}
			})
		})
	}
}

func TestADeveloperOfAProjectClonesComparesAndPromotesIt(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.AdoptedShop()
		h.Configure("web", "TOKEN=a")
		ann := h.Invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
		h.Must(h.RunTask(ann, api.TaskStep{Clone: &api.CloneProject{From: "shop", Environment: "staging"}}))
		h.MustDeploy("shop-staging-web", map[string]string{"Procfile": "web: ok newer"})
		h.Configure("shop-staging-web", "TOKEN=b")
		differences := func() (all []string) {
			list, err := ann.DiffProjects(ctx, "shop-staging", "shop")
			h.Must(err)
			for _, d := range list {
				all = append(all, d.Service+" "+d.Subject)
			}
			return all
		}
		if got := differences(); fmt.Sprint(got) != "[web command of web web image web variable TOKEN]" {
			t.Errorf("differences: %q", got)
		}
		plan, err := ann.PlanPromotion(ctx, api.PromoteProject{From: "shop-staging", To: "shop"})
		h.Must(err)
		if fmt.Sprint(plan.Releases()) != "map[web:v3]" {
			t.Fatalf("%+v", plan)
		}
		planned := h.CurrentRelease("shop-staging-web").Image
		h.MustDeploy("shop-staging-web", map[string]string{"Procfile": "web: ok newest"})
		h.Must(h.RunTask(ann, api.TaskStep{PromoteProject: &api.PromoteProject{From: "shop-staging", To: "shop", Releases: plan.Releases()}}))
		h.WantConfig("web", "TOKEN=a")
		if h.CurrentRelease("web").Image != planned || h.LatestOf("api") != 1 {
			t.Errorf("web runs %+v, and api is at %s", h.CurrentRelease("web"), h.LatestOf("api"))
		}
		h.Must(servertest.ErrorOf(h.Client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
		if got := differences(); slices.Contains(got, "web variable TOKEN") {
			t.Errorf("values of a protected project are compared: %q", got)
		}
	})
}

func TestAPromotionRunsMigrationsFirst(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply(clonedFile)
		h.CloneProject(api.CloneProject{From: "shop", Environment: "staging"})
		for _, app := range []cluster.AppName{"shop-staging-web", "shop-staging-migrate"} {
			h.Images.Got = "newer"
			h.Must(servertest.ErrorOf(h.Client.DeployImage(t.Context(), app, api.DeployImage{Image: "web:2"}, nil)))
		}
		h.Must(h.RunTask(h.Client, api.TaskStep{PromoteProject: &api.PromoteProject{From: "shop-staging", To: "shop"}}))
		results, web := h.Server.Store.State().LookupApp("shop-migrate").Jobs["main"].Results, h.CurrentRelease("shop-web")
		if len(results) != 2 || web.PromotedFrom != "shop-staging-web" || len(web.Files) != 2 || web.CreatedAt.Before(results[1].RecordedAt) {
			t.Errorf("runs %+v, then %+v", results, web)
		}
	})
}

func TestADestroyedEnvironmentCanBeClonedAgain(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.Apply(clonedFile)
		ann := h.Invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleOperator}})
		request := api.CloneProject{From: "shop", Environment: "staging"}
		plan, err := ann.PlanClone(ctx, request)
		h.Must(err)
		h.CloneProject(api.CloneProject{From: "shop", Environment: "staging", Inherit: plan.Secrets})
		db := h.Server.Store.State().LookupApp("shop-staging-db")
		h.Must(servertest.ErrorOf(h.Client.BackUp(ctx, db.Name, db.Service.Volume(), api.BackUp{Action: api.BackUpNow}, nil)))
		h.Must(cmp.Or(h.Share("shop-staging", "OLD=1", "BOTH=old"), h.Share("shop", "BOTH=new")))
		request.Inherit = []string{"BOTH"}
		inherited := h.ConfigOf("shop-staging-web")

		h.Must(ann.DestroyProject(ctx, "shop-staging", "shop-staging", true))
		h.Await("the name is free", func() bool { return servertest.ErrorOf(ann.PlanClone(ctx, request)) == nil })
		h.Must(h.RunTask(ann, api.TaskStep{Clone: &request}))
		if now := h.ConfigOf("shop-staging-web"); now["OLD"] != "" || now["BOTH"] != "new" || now["SECRET"] == "" || now["SECRET"] == inherited["SECRET"] {
			t.Errorf("the new clone has %v, and the earlier one had %v", now, inherited)
		}

		h.Must(ann.DestroyProject(ctx, "shop-staging", "shop-staging", false))
		h.WantError(servertest.ErrorOf(ann.PlanClone(ctx, request)), cluster.KindConflict, "has left the volume")
	})
}

func TestADeveloperGetsNoFileOfAProtectedProjectByCloningIt(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.Apply(clonedFile)
		h.Must(servertest.ErrorOf(h.Client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
		ann := h.Invite(api.CreateUser{Name: "ann", Role: cluster.RoleDeveloper})
		h.Must(h.RunTask(ann, api.TaskStep{Clone: &api.CloneProject{From: "shop", Environment: "staging"}}))
		if files := h.CurrentRelease("shop-staging-web").Files; len(files) > 0 {
			t.Errorf("the clone has the files %+v", files)
		}
	})
}

func TestAnImageWithAnAddressOfItsProjectIsNotPromotedUnasked(t *testing.T) {
	t.Parallel()
	f, ctx := servertest.FollowProject(servertest.NewHostWithDatabases(t)), t.Context()
	built := strings.Replace(servertest.CommittedFile, "build: worker", "build: {context: worker, args: {API: $SERVICE_URL_WEB}}", 1)
	f.Push(forgetest.Files{"compose.yaml": built + servertest.CommittedDatabase}, cluster.CommitDeployed)
	if plan := f.CloneProject(api.CloneProject{From: "shop", Environment: "staging"}); !strings.Contains(fmt.Sprint(plan.Notes), "values of API") {
		t.Errorf("the notes are %v", plan.Notes)
	}
	f.Push(forgetest.Files{"worker/Procfile": "web: ok newer"}, cluster.CommitDeployed)
	_, err := f.Client.PlanPromotion(ctx, api.PromoteProject{From: "shop", To: "shop-staging"})
	f.WantError(err, cluster.KindConflict, "for API")
}
