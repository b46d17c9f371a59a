//go:build slow

package api

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

func TestADeveloperOfAProjectAddsServicesToIt(t *testing.T) {
	h := servertest.NewHostWithDatabases(t)
	for _, name := range []cluster.ProjectName{"shop", "other"} {
		h.Must(servertest.ErrorOf(h.Client.CreateProject(t.Context(), api.CreateProject{Name: name})))
	}
	dev := h.Invite(api.CreateUser{Name: "dev", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
	u := h.SignInAs(dev, "")
	owner := h.SignInAs(h.Client, "") // only operators may fetch from a private address
	repo := forgetest.New(t, cluster.ForgeGitHub).Project("team/shop")
	repo.Commit("main", forgetest.Files{"Procfile": "web: ok\nworker: ok work\n"})
	u.Submit("/projects/shop/new/image", "shop-web is live", "image", "shop:1", "sql", "postgres")
	owner.Submit("/projects/shop/new/git", "shop-worker", "url", repo.URL, "token", forgetest.Token, "command", "", "worker", "yes", "memory", "100",
		"sql", "use:shop-web-db")
	u.Submit("/projects/shop/new/database", "shop-valkey", "engine", "valkey 8", "plan", "tiny", "app", "shop-web", "app", "shop-worker")

	if got := slices.Sorted(maps.Keys(h.Server.Store.State().Members("shop"))); !slices.Equal(got, []string{"valkey", "web", "web-db", "worker"}) {
		t.Errorf("the services are %v", got)
	}
	worker := u.Settle("shop-worker")
	if p := worker.Release.Processes["worker"]; len(worker.Release.Processes) != 1 || p.Port != 0 || p.MemoryBytes != 100<<20 ||
		worker.Healthy != 1 || len(worker.Links) != 2 || strings.Contains(worker.URL, "://") {
		t.Errorf("the worker has %d replicas, the links %v and the processes %+v", worker.Healthy, worker.Links, worker.Release.Processes)
	}
	for _, in := range []api.CreateService{{Name: "other-db", InProject: "other"}, {Name: "db", InProject: "shop"}, {Name: "shop-db"},
		{Name: "shop-db", InProject: "shop", For: "missing"}} {
		in.Kind = "valkey"
		if _, err := dev.CreateService(t.Context(), in, nil); cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("%s in %q: %v", in.Name, in.InProject, err)
		}
	}

	h.Must(servertest.ErrorOf(h.Client.BackUp(t.Context(), "shop-valkey", "valkey-8", api.BackUp{Action: api.BackUpNow}, nil)))
	if _, err := dev.CreateService(t.Context(), api.CreateService{Name: "shop-copy", From: "shop-valkey", InProject: "shop"}, nil); cluster.KindOf(err) != cluster.KindForbidden {
		t.Errorf("a restore without a role in the cluster: %v", err)
	}
	owner.Submit("/apps/shop-valkey/backups/valkey-8/restore", "shop-copy", "database", "yes", "name", "shop-copy", "project", "shop")
	if h.Server.Store.State().Members("shop")["copy"] == nil {
		t.Error("the restored database is not in the project")
	}
	h.Must(h.Client.DestroyApp(t.Context(), "shop-copy", "shop-copy"))

	h.Change(h.Client.ScaleService(t.Context(), "shop-web-db", api.ScaleService{Plan: "tiny"})) // the clone needs room
	owner.Settle("shop-web-db")
	h.CloneProject(api.CloneProject{From: "shop", Environment: "staging"})
	if got := owner.Settle("shop-staging-worker"); got.OwnBuildSettings() != worker.OwnBuildSettings() || strings.Contains(got.URL, "://") {
		t.Errorf("the clone of the worker is at %s, and is built with %+v", got.URL, got.BuildSettings)
	}
	if got := owner.Settle("shop-staging-worker").Release.Processes; len(got) != 1 || got["worker"].Command == nil {
		t.Errorf("the clone of the worker has %+v", got)
	}
	h.MustDeploy("shop-staging-web", map[string]string{"Procfile": "web: ok next\n"})
	h.MustDeploy("shop-staging-worker", map[string]string{"Procfile": "worker: ok next\n"})
	owner.Submit("/projects/shop-staging/environments/promote", ">Rehearse<", "to", "shop")
	plan, err := h.Client.PlanPromotion(t.Context(), api.PromoteProject{From: "shop-staging", To: "shop"})
	h.Must(err)
	for _, s := range plan.Services {
		if s.Rehearsable != (s.Service == "web") {
			t.Errorf("%s can be rehearsed: %t", s.Service, s.Rehearsable)
		}
	}
	deploy, err := servertest.ReadPage(owner.Web, "https://"+h.Server.Addr().String()+"/apps/shop-staging-worker/deploy", "")
	h.Must(err)
	servertest.WantText(t, deploy, repo.URL)
	owner.Submit("/projects/shop-staging/destroy", "shop-web", "name", "shop-staging", "option", "data")
}

func TestTheGitFormFindsAComposeFile(t *testing.T) {
	u := servertest.SignInToDashboard(servertest.NewHostWithDatabases(t))
	repo := forgetest.New(t, cluster.ForgeGitHub).Project("team/shop")
	repo.Commit("main", forgetest.Files{"Procfile": "web: ok\n"})
	u.Submit("/new/git/project", "no Compose file in its root", "url", repo.URL, "token", forgetest.Token)
	commit := repo.Commit("main", forgetest.Files{"compose.yaml": servertest.CommittedFile + servertest.CommittedDatabase,
		"web/Dockerfile": "FROM base", "web/Procfile": "web: ok", "worker/Dockerfile": "FROM base", "worker/Procfile": "web: ok"})
	u.Submit("/new/git/inspect", "Found web, worker and db", "url", repo.URL, "token", forgetest.Token)
	u.Submit("/new/git/project", "It follows", "url", repo.URL, "token", forgetest.Token)
	(&servertest.FollowedProject{Host: u.Host, Repo: repo}).AwaitCommit(commit, cluster.CommitDeployed)
	u.Submit("/projects/shop/new/compose/plan", "already has a Compose file", "template", "mailpit")
}

func TestAnAgentCreatesOnlyEmptyDatabases(t *testing.T) {
	h := servertest.NewHostWithDatabases(t)
	agent := h.As(h.AgentToken(h.Client, cluster.RestrictionAgent))
	h.Must(servertest.ErrorOf(agent.CreateApp(t.Context(), api.CreateApp{Name: "blog"})))
	h.Must(servertest.ErrorOf(agent.CreateService(t.Context(), api.CreateService{Name: "db", Kind: "postgres", Plan: "tiny", For: "blog"}, nil)))
	if _, linked := h.Server.Store.State().LookupApp("blog").LinkTo("db"); !linked {
		t.Error("the app was not linked")
	}
	h.CreateApp("other")
	for _, in := range []api.CreateService{{Name: "copy", From: "db"}, {Name: "old", Kind: "postgres", Plan: "tiny", Reuse: true},
		{Name: "db", Kind: "postgres", Plan: "tiny", For: "other"}} {
		if _, err := agent.CreateService(t.Context(), in, nil); cluster.KindOf(err) != cluster.KindForbidden && cluster.KindOf(err) != cluster.KindConflict {
			t.Errorf("%+v: %v", in, err)
		}
	}
	if st := h.Server.Store.State(); len(st.LookupApp("other").Links) > 0 || st.LookupApp("copy") != nil || st.LookupApp("old") != nil {
		t.Error("a refused request has had an effect")
	}
}

func TestARenamedProjectKeepsItsName(t *testing.T) {
	u := servertest.SignInToDashboard(servertest.NewHost(t))
	const file = `services: {worker: {image: "worker:1"}}`
	u.Apply(file)
	u.Submit("/projects/shop/settings/rename", "Settings of Our &lt;b&gt;shop", "title", "Our <b>shop")
	u.Apply(file)
	read := func(path string) string {
		page, err := servertest.ReadPage(u.Web, "https://"+u.Server.Addr().String()+path, "")
		u.Must(err)
		return page
	}
	for _, path := range []string{"/", "/projects/shop", "/apps/shop-worker/volumes"} {
		servertest.WantText(t, read(path), "Our &lt;b&gt;shop")
	}
	servertest.WantText(t, read("/apps/shop-worker/volumes"), "<option>main</option>", `href="/projects/shop/new"`)
	u.Submit("/projects/shop/settings/rename", "Settings of shop", "title", "")
}

func TestAWorkerWithAPortIsAPrivateService(t *testing.T) {
	u := servertest.SignInToDashboard(servertest.NewHost(t))
	repo := forgetest.New(t, cluster.ForgeGitHub).Project("team/search")
	repo.Commit("main", forgetest.Files{"Procfile": "worker: ok\n"})
	u.Submit("/new/git", "search is live", "url", repo.URL, "token", forgetest.Token, "command", "", "worker", "yes", "port", "9200")
	page, err := servertest.ReadPage(u.Web, "https://"+u.Server.Addr().String()+"/apps/search", "")
	servertest.WantText(t, page, "private, at search.internal")
	if err != nil || strings.Contains(page, "requests per second") {
		t.Errorf("its page speaks of requests, or is missing: %v", err)
	}
	u.CreateApp("blog")
	u.Change(u.Client.Link(t.Context(), "blog", api.CreateLink{To: "search"}))
	u.WantConfig("blog", "SEARCH_URL=http://search.internal")
	if app := u.Settle("search"); !app.Private() || app.Release.Processes[app.Release.LinkedProcess()].Port != 9200 {
		t.Errorf("it is at %s, with the processes %+v", app.URL, app.Release.Processes)
	}
}
