package command

import (
	"maps"
	"slices"
	"testing"

	"paas/cluster"
)

const archiveID = "0123456789abcdef"

func withService(t *testing.T) *replica {
	r := withApp(t)
	r.must(CreateService{By: by(2), Name: "db", Service: postgres, Path: "/data", Archive: archiveID})
	return r
}

func TestAnArchiveFollowsItsServiceAndOutlivesIt(t *testing.T) {
	r := withService(t)
	r.must(NoteRehearsal{By: by(3), ID: archiveID, Backup: by(2).At},
		NoteRehearsal{By: by(4), ID: archiveID, Rehearsal: cluster.Rehearsal{Failed: true}},
		RenameApp{By: by(5), Name: "db", To: "main"}, DestroyApp{By: by(6), Name: "main"})
	if a := r.state.Archive(archiveID); a.App != "main" || !a.VerifiedAt.Equal(by(2).At) || !a.EndedAt.Equal(by(6).At) || a.Scheduled {
		t.Errorf("got %+v", a)
	}
}

func TestASwitchMovesLinksAndKeepsTheirNames(t *testing.T) {
	r := withService(t)
	r.must(CreateService{By: by(2), Name: "next", Service: postgres, Path: "/data"}, link("db", "DATABASE_URL"),
		BeginUpgrade{By: by(6), App: "db", New: "next"})
	r.refuse(link("next", "OTHER_URL"), cluster.KindConflict, "link")
	r.refuse(DestroyApp{By: by(6), Name: "next"}, cluster.KindConflict, "service")
	change := MoveUpgrade{By: by(7), App: "db", From: cluster.UpgradeSwitching, To: cluster.UpgradeFollowing, Switch: true}
	r.refuse(change, cluster.KindConflict, "service")
	r.must(MoveUpgrade{By: by(7), App: "db", From: cluster.UpgradeCopying, To: cluster.UpgradeSwitching}, change)
	if blog, _ := r.state.App("blog"); blog.Links[0].To != "next" || blog.Links[0].Host != "db.internal" {
		t.Errorf("got %+v", blog.Links)
	}
}

func TestOnlyACompleteCopyIsAttached(t *testing.T) {
	r := withApp(t)
	begin, attach := BeginVolume{By: by(2), App: "blog", Name: "copy"}, AttachVolume{By: by(3), App: "blog", Name: "copy",
		Process: "web", Path: "/data"}
	r.must(begin)
	r.refuse(begin, cluster.KindConflict, "volume_exists")
	r.refuse(attach, cluster.KindConflict, "volume_attach")
	r.must(FinishVolume{By: by(3), App: "blog", Name: "copy"}, attach)
}

func TestARollbackHasTheRotatedPassword(t *testing.T) {
	r := withService(t)
	set := func(value string) Outcome {
		return r.must(ChangeConfig{By: by(3), App: "blog", Set: map[string]cluster.Secret{"URL": sealed(value)}})
	}
	set("old")
	r.deploy(3, cluster.DeploymentSucceeded)
	retire := SetLogins{By: by(5), App: "db", Logins: []cluster.Login{{User: "app2"}},
		Renewed: []RenewedValue{{App: "blog", Key: "URL", Old: sealed("old"), New: sealed("new")}}}
	r.refuse(retire, cluster.KindConflict, "service")
	r.end(4, set("new").Deployment, cluster.DeploymentSucceeded)
	r.must(retire, Rollback{By: by(6), App: "blog", To: 1})
	if got := string(r.app("blog").Config["URL"].Box); got != "new" {
		t.Errorf("the app has the %s password", got)
	}
}

func TestExtensionsReachTheArchiveAndAreNeverRemoved(t *testing.T) {
	r := withService(t)
	add := func(names ...string) AddExtensions { return AddExtensions{By: by(3), App: "db", Names: names} }
	r.refuse(add("no name"), cluster.KindInvalid, "service")
	r.refuse(AddExtensions{By: by(3), App: "blog", Names: []string{"postgis"}}, cluster.KindConflict, "service")
	r.must(add("postgis"), add("pgvector"))
	before := r.state
	r.must(add(), add("postgis"))
	if r.state != before {
		t.Error("an extension that the service has changed the state")
	}
	for _, s := range []*cluster.Service{r.app("db").Service, r.state.Archive(archiveID).Service} {
		if !slices.Equal(s.Extensions, []string{"pgvector", "postgis"}) {
			t.Errorf("got %v", s.Extensions)
		}
	}
	r.must(CreateService{By: by(4), Name: "next", Service: postgres, Path: "/data"}, BeginUpgrade{By: by(4), App: "db", New: "next"})
	r.refuse(add("other"), cluster.KindConflict, "service")
}

func TestALinkOwnsTheVariablesOfItsDatabases(t *testing.T) {
	r := withNeighbours(t)
	with := func(c LinkApp, names ...string) LinkApp {
		c.Databases = map[string]cluster.Secret{}
		for _, name := range names {
			c.Databases[name] = sealed("url of " + name)
		}
		return c
	}
	has := func(want ...string) {
		t.Helper()
		if got := slices.Sorted(maps.Keys(r.app("blog").Config)); !slices.Equal(got, want) {
			t.Errorf("the variables are %v, want %v", got, want)
		}
	}
	db := link("db", "DATABASE_URL")
	r.refuse(with(db, "No name"), cluster.KindInvalid, "link")
	r.refuse(with(link("db", "QUEUE_DATABASE_URL"), "queue"), cluster.KindConflict, "link")
	r.must(with(db, "queue"), with(db, "cache", "queue"), db)
	has("CACHE_DATABASE_URL", "DATABASE_URL", "QUEUE_DATABASE_URL")
	shop := with(link("shop", "SHOP_URL"), "queue")
	r.refuse(shop, cluster.KindConflict, "link")
	shop.Replace = true
	r.must(shop, UnlinkApp{By: by(6), App: "blog", To: "db"})
	has("QUEUE_DATABASE_URL", "SHOP_URL")
}

func TestDatabaseOptionsNeedTheirLevel(t *testing.T) {
	extended, _ := postgres.WithExtensions("pgvector")
	for _, c := range []Command{CreateService{Service: extended}, AddExtensions{}, LinkApp{Databases: set("queue", "url")}} {
		if got := levelNeeded(c); got != cluster.LevelDatabaseOptions {
			t.Errorf("%T needs level %d", c, got)
		}
	}
}
