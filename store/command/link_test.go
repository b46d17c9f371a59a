package command

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

var postgres = cluster.Service{Kind: "postgres", Version: "17", Port: 5432}

func (g *commands) drawLink() Command {
	switch rapid.IntRange(0, 4).Draw(g.t, "link") {
	case 4:
		return pick[Command](g.t, "data", SetBackupKey{By: g.by(), Key: sealed("key")},
			KeepArchive{By: g.by(), ID: archiveID, App: g.app(), Volume: postgres.Volume(), Scheduled: true},
			NoteRehearsal{By: g.by(), ID: archiveID}, RemoveArchive{By: g.by(), ID: archiveID}, PruneReleases{By: g.by(), Keep: 2},
			AddExtensions{By: g.by(), App: g.app(), Names: []string{pick(g.t, "extension", "pgvector", "postgis", "no name")}},
			ConfigureService{By: g.by(), App: g.app(), Settings: map[string]string{"work_mem": pick(g.t, "value", "8MB", "16MB", "'")}},
			LinkApp{By: g.by(), App: g.app(), To: g.app(), Variable: "A", URL: sealed("url"), Databases: set("queue", "url")},
			BeginUpgrade{By: g.by(), App: g.app(), New: g.app()},
			PauseFailover{By: g.by(), App: g.app(), Paused: true}, SetLease{By: g.by(), App: g.app()}, CountLoss{By: g.by(), App: g.app()})
	case 0:
		return UnlinkApp{By: g.by(), App: g.app(), To: g.app()}
	case 1:
		return CreateService{By: g.by(), Name: g.app(), Service: postgres, Path: "/data", Reuse: rapid.Bool().Draw(g.t, "reuse")}
	}
	return LinkApp{By: g.by(), App: g.app(), To: g.app(), Variable: pick(g.t, "variable", "A", "API_URL", "no name"), URL: sealed("url")}
}

func link(to cluster.AppName, variable string) LinkApp {
	return LinkApp{By: by(5), App: "blog", To: to, Variable: variable, URL: sealed("url of " + string(to))}
}

// withNeighbours has the apps blog and shop and the service db.
func withNeighbours(t *testing.T) *replica {
	r := withApp(t)
	r.must(CreateApp{By: by(2), Name: "shop"}, CreateService{By: by(2), Name: "db", Service: postgres, Path: "/data"})
	return r
}

func TestALinkIsARelease(t *testing.T) {
	r := withNeighbours(t)
	r.deploy(3, cluster.DeploymentSucceeded)
	out := r.must(link("db", "DATABASE_URL"))
	release, err := r.state.Release("blog", out.Release)
	if err != nil || string(release.Config["DATABASE_URL"].Box) != "url of db" {
		t.Fatalf("release %+v, %v", release, err)
	}
	r.refuse(link("shop", "SHOP_URL"), cluster.KindConflict, "deploy_active")
	r.end(6, out.Deployment, cluster.DeploymentSucceeded)
	out = r.must(UnlinkApp{By: by(7), App: "blog", To: "db"})
	r.end(8, out.Deployment, cluster.DeploymentSucceeded)
	if app := r.app("blog"); len(app.Links)+len(app.Config) > 0 {
		t.Errorf("after the unlink: %+v", app)
	}
	r.must(Rollback{By: by(9), App: "blog"})
	if links := r.app("blog").Links; len(links) > 0 {
		t.Errorf("a rollback, which needs no role on db, brought back %v", links)
	}
}

func TestLinksOverwriteNothing(t *testing.T) {
	r := withNeighbours(t)
	r.must(ChangeConfig{By: by(3), App: "blog", Set: map[string]cluster.Secret{"MINE": sealed("x")}}, link("db", "DATABASE_URL"))
	r.refuse(link("shop", "MINE"), cluster.KindConflict, "link")
	r.refuse(link("shop", "DATABASE_URL"), cluster.KindConflict, "link")
	r.refuse(link("shop", "no name"), cluster.KindInvalid, "config_key")
	r.refuse(link("missing", "A"), cluster.KindNotFound, "app")
	r.refuse(UnlinkApp{By: by(6), App: "blog", To: "shop"}, cluster.KindNotFound, "link")
	r.must(link("shop", "SHOP_URL"), link("db", "OLD_URL"))
	want := []cluster.Link{{To: "shop", Host: "shop.internal", Variable: "SHOP_URL", Number: 1},
		{To: "db", Host: "db.internal", Variable: "OLD_URL"}}
	if app := r.app("blog"); !reflect.DeepEqual(app.Links, want) || app.Config["DATABASE_URL"].Box != nil {
		t.Errorf("after another variable was chosen: %+v", app)
	}
}

func TestLinksFollowARenameAndHoldTheirTarget(t *testing.T) {
	r := withNeighbours(t)
	r.must(link("shop", "SHOP_URL"), RenameApp{By: by(6), Name: "shop", To: "store"}, CreateApp{By: by(7), Name: "shop"})
	if l, ok := r.app("blog").LinkTo("store"); !ok || l.Host != "shop.internal" || r.state.LinkedTo("shop") != nil {
		t.Errorf("after the rename: %+v", r.app("blog").Links)
	}
	r.refuse(link("shop", "OTHER_URL"), cluster.KindConflict, "link")
	if e := r.refuse(DestroyApp{By: by(8), Name: "store"}, cluster.KindConflict, "linked"); !strings.Contains(e.Reason, "blog") {
		t.Errorf("the refusal does not name the app: %v", e)
	}
	r.must(DestroyApp{By: by(9), Name: "blog"}, DestroyApp{By: by(9), Name: "store"})
}

func TestAServiceKeepsItsData(t *testing.T) {
	r := withNeighbours(t)
	if slices.ContainsFunc(r.state.Routes().Routes, func(rt cluster.Route) bool { return rt.App == "db" }) {
		t.Error("the service has a public address")
	}
	r.refuse(DetachVolume{By: by(3), App: "db", Name: "postgres-17"}, cluster.KindConflict, "service")
	r.refuse(ChangeConfig{By: by(3), App: "db", Set: map[string]cluster.Secret{"PASSWORD": sealed("x")}}, cluster.KindConflict, "service")
	r.refuse(AddDomain{By: by(3), App: "db", Host: "db.example.com"}, cluster.KindConflict, "service")
	first := r.state.AttachedTo("db", "postgres")[0].ID
	r.must(DestroyApp{By: by(4), Name: "db"})
	r.must(ApplyPlan{By: by(5), Plan: cluster.Plan{Index: r.state.Index(), RemoveApps: []cluster.AppName{"db"}}})
	again := CreateService{By: by(6), Name: "db", Service: postgres, Path: "/data"}
	r.refuse(again, cluster.KindConflict, "volume_exists")
	again.Reuse, again.Service.Version = true, "18"
	r.refuse(again, cluster.KindNotFound, "volume")
	again.Service = postgres
	r.must(again)
	if now := r.state.AttachedTo("db", "postgres")[0].ID; now != first {
		t.Errorf("the service has volume %s, and had %s", now, first)
	}
}

func TestAnAppMovesToAnotherDatabaseInOneRelease(t *testing.T) {
	r := withNeighbours(t)
	move := link("shop", "DATABASE_URL")
	move.Replace = true
	r.must(link("db", "DATABASE_URL"), move)
	if old, stays := r.app("blog").LinkTo("db"); !stays || old.Variable != "" {
		t.Errorf("the link that old replicas use: %+v, %v", old, stays)
	}
	r.must(UnlinkApp{By: by(6), App: "blog", To: "db"})
	if url := r.app("blog").Config["DATABASE_URL"]; string(url.Box) != "url of shop" {
		t.Errorf("the variable holds %q", url.Box)
	}
	if next, _ := r.app("blog").LinkTo("other"); next.Number != 2 {
		t.Errorf("the next link gets number %d, which replicas may know as another's", next.Number)
	}
}
