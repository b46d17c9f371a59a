package command

import (
	"testing"

	"paas/cluster"
)

// withProject has blog, shop and the database db in one project.
func withProject(t *testing.T) *replica {
	r := withNeighbours(t)
	r.must(joinShop("db"), joinShop("shop", "blog", "db"), joinShop("blog", "shop", "db"))
	return r
}

func joinShop(app cluster.AppName, links ...cluster.AppName) JoinProject {
	return JoinProject{By: by(3), App: app, Links: links,
		Member: cluster.ProjectMember{Name: "p", Service: string(app), Aliases: []string{string(app)}}}
}

func TestProjectLinksGoWithTheirTarget(t *testing.T) {
	r := withProject(t)
	before, _ := r.app("blog").LinkTo("shop")
	r.must(link("db", "DATABASE_URL"), DestroyApp{By: by(6), Name: "shop"})
	if links := r.app("blog").Links; len(links) != 1 || links[0].To != "db" {
		t.Errorf("after shop was destroyed: %+v", links)
	}
	r.must(ApplyPlan{By: by(7), Plan: cluster.Plan{Index: r.state.Index(), RemoveApps: []cluster.AppName{"shop"}}})
	r.must(CreateApp{By: by(8), Name: "shop"}, joinShop("shop"), joinShop("blog", "shop", "db"))
	if now, _ := r.app("blog").LinkTo("shop"); now.Address() != before.Address() {
		t.Errorf("running containers know shop at %s, but it is at %s", before.Address(), now.Address())
	}

	r.refuse(DestroyApp{By: by(9), Name: "db"}, cluster.KindConflict, "linked")
	r.must(UnlinkApp{By: by(10), App: "blog", To: "db"})
	if l, kept := r.app("blog").LinkTo("db"); !kept || l.Variable != "" || len(r.app("blog").Config) > 0 {
		t.Errorf("after the unlink: %+v", r.app("blog"))
	}
	r.must(DestroyApp{By: by(11), Name: "db"})
}

func TestAnUpgradeMovesAliasesAndPortsToTheNewDatabase(t *testing.T) {
	r := withProject(t)
	r.must(SetPorts{By: by(4), App: "db", Ports: []cluster.PublicPort{{Public: 5432, Target: 5432, Allow: []string{"::/0"}}}},
		CreateService{By: by(4), Name: "db2", Service: postgres, Path: "/data"}, BeginUpgrade{By: by(5), App: "db", New: "db2"},
		MoveUpgrade{By: by(6), App: "db", From: cluster.UpgradeCopying, To: cluster.UpgradeSwitching},
		MoveUpgrade{By: by(7), App: "db", From: cluster.UpgradeSwitching, To: cluster.UpgradeFollowing, Switch: true})
	if old, next := r.app("db"), r.app("db2"); old.Project != nil || old.Ports != nil || !next.SameProject(r.app("blog")) || len(next.Ports) != 1 {
		t.Errorf("old %+v, new %+v", old, next)
	}
}

func TestNamesThatOlderServersRefuseAreRefusedWhenApplied(t *testing.T) {
	r := withNeighbours(t)
	current := r.state
	d, settings := r.state.Draft(r.state.Index()), *r.state.Settings()
	settings.FeatureLevel = cluster.LevelProjects - 1
	d.PutSettings(settings)
	r.state = d.State()
	r.refuse(link("db", "db.url"), cluster.KindInvalid, "config_key")
	r.refuse(ChangeConfig{By: by(5), App: "blog", Set: map[string]cluster.Secret{"a-b": sealed("x")}}, cluster.KindInvalid, "config_key")
	r.must(link("db", "DB_URL"))
	r.state = current
	r.must(link("db", "db.url"))
}
