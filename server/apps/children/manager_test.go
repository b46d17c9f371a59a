package children

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/deploy/datarefs"
	"paas/server/deploy/tempcopy"
	"paas/store/command"
)

// recordedDatabases creates databases in the state only. Their URLs name the service and what it was restored from.
type recordedDatabases struct{ *control.Plane }

func (d recordedDatabases) CreateService(ctx context.Context, in api.CreateService, _ func(api.Progress)) (*api.DeployResult, error) {
	c := command.CreateService{By: control.Platform(), Name: in.Name, Path: "/data", Parent: in.Parent,
		Service: cluster.Service{Kind: in.Kind, Version: in.Version, Port: 1}, Login: cluster.Login{User: string(in.From)}}
	if in.Parent == "" {
		c.Archive = "0123456789abcdef"
	}
	_, err := d.Store.Propose(ctx, c)
	return nil, err
}

func (d recordedDatabases) LinkVariables(_ context.Context, l cluster.Link) (map[string]cluster.Redacted, error) {
	to, err := d.Store.State().App(l.To)
	if err != nil {
		return nil, err
	}
	return map[string]cluster.Redacted{l.Variable: cluster.Redacted(fmt.Sprintf("%s:%s<%s", l.To, to.Service.Version, to.Logins[0].User))}, nil
}

// newShop returns the app shop with two variables, a link to the database db, and a link to the app backend.
func newShop(t *testing.T) *Manager {
	p, by := controltest.New(t), control.Platform()
	databases := recordedDatabases{p}
	controltest.CreateApp(t, p, "shop")
	controltest.CreateApp(t, p, "backend")
	if _, err := databases.CreateService(t.Context(), api.CreateService{Name: "db", Kind: "postgres", Version: "17"}, nil); err != nil {
		t.Fatal(err)
	}
	sealed, err := p.Seal("shop", map[string]cluster.Redacted{"KEY": "test", "SECRET": "live", "DB": "live", "BACKEND": "live"})
	if err != nil {
		t.Fatal(err)
	}
	controltest.Propose(t, p, command.ChangeConfig{By: by, App: "shop", Set: sealed},
		command.LinkApp{By: by, App: "shop", To: "db", Variable: "DB", URL: sealed["DB"], Replace: true},
		command.LinkApp{By: by, App: "shop", To: "backend", Variable: "BACKEND", URL: sealed["BACKEND"], Replace: true})
	controltest.Propose(t, p, command.RegisterNode{By: by, Node: cluster.Node{ID: controltest.NodeID, Name: "a", Zone: "a", Apps: true,
		MemoryBytes: 1 << 30, CPUMilli: 1000, State: cluster.NodeUp}})
	return New(p, databases, tempcopy.New(p, tempcopy.Config{Databases: databases, Volumes: smallBackups{}}))
}

type smallBackups struct{ tempcopy.Volumes }

func (smallBackups) RestoredBytes(context.Context, cluster.ArchiveID, time.Time) int64 { return 1000 }

// summary returns an app's variables and the targets of its links.
func summary(t *testing.T, m *Manager, app *cluster.App, err error) string {
	t.Helper()
	if err != nil {
		return "error: " + err.Error()
	}
	config, err := m.Unseal(app.Key(), app.Config)
	if err != nil {
		t.Fatal(err)
	}
	var words []string
	for _, key := range slices.Sorted(maps.Keys(config)) {
		words = append(words, key+"="+config[key].Reveal())
	}
	for _, l := range app.Links {
		words = append(words, fmt.Sprintf("%s->%s", l.Host, l.To))
	}
	return strings.Join(words, " ")
}

func TestTestAppsGetOnlyTheirOwnDatabases(t *testing.T) {
	for _, c := range []struct {
		services []string
		want     string
	}{
		{nil, "DB=shop-test-db:17< db.internal->shop-test-db"},
		{[]string{}, ""},
		{[]string{"postgres:18", "valkey:8"}, "DB=shop-test-db:18< REDIS_URL=shop-test-valkey:8< " +
			"db.internal->shop-test-db valkey.internal->shop-test-valkey"},
		{[]string{"mongo"}, `error: unknown database kind "mongo" in the services of [test]`},
		{[]string{"postgres:9"}, "error: unsupported version of postgres"},
		{[]string{"postgres:17", "postgres:18"}, "error: postgres 17 and postgres 18 both need the variable DB"},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := newShop(t)
			build := controltest.Propose(t, m.Plane, command.StartBuild{By: control.Platform(), App: "shop"}).Build
			shop, _ := m.Store.State().App("shop")
			app, err := m.TestApp(t.Context(), shop, build, c.services)
			if got := summary(t, m, app, err); got != c.want {
				t.Errorf("%q:\n got %s\nwant %s", c.services, got, c.want)
			}
		})
	}
}

func TestReviewAppsGetWhatTheirTrustAllows(t *testing.T) {
	const own = "REVIEW_APP_BRANCH=prices REVIEW_APP_PULL_REQUEST=1 REVIEW_APP_URL=https://shop-pr-1.apps.example.com"
	everything := cluster.ReviewSettings{Inherit: []string{"KEY", "BACKEND"}, CopyData: true}
	for _, c := range []struct {
		settings cluster.ReviewSettings
		trusted  bool
		want     string
	}{
		{cluster.ReviewSettings{}, true, "DB=shop-pr-1-db:17< " + own + " db.internal->shop-pr-1-db"},
		{cluster.ReviewSettings{Inherit: []string{"*"}}, false, "DB=shop-pr-1-db:17< " + own + " db.internal->shop-pr-1-db"},
		{cluster.ReviewSettings{Inherit: []string{"*K*", "D*"}}, true, "DB=shop-pr-1-db:17< KEY=test " + own + " db.internal->shop-pr-1-db"},
		{everything, false, "DB=shop-pr-1-db:17< " + own + " db.internal->shop-pr-1-db"},
		{everything, true, "BACKEND=live DB=shop-pr-1-db:17<db KEY=test " + own + " backend.internal->backend db.internal->shop-pr-1-db"},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, by := newShop(t), control.Platform()
			review := cluster.Review{ID: "1", Head: cluster.ReviewHead{Commit: "abcdef1", Branch: "prices", Trusted: c.trusted}}
			controltest.Propose(t, m.Plane, command.SetReviews{By: by, App: "shop", Settings: &c.settings},
				command.RecordReviews{By: by, App: "shop", Heads: map[cluster.ReviewID]cluster.ReviewHead{"1": review.Head}})
			for range 2 { // the next commit keeps the database
				app, err := m.ReviewApp(t.Context(), "shop", review)
				if got := summary(t, m, app, err); got != c.want {
					t.Errorf("%+v, trusted %v:\n got %s\nwant %s", c.settings, c.trusted, got, c.want)
				}
			}
			controltest.Propose(t, m.Plane, command.UnlinkApp{By: by, App: "shop", To: "db"})
			app, err := m.ReviewApp(t.Context(), "shop", review)
			if db, _ := m.Store.State().App("shop-pr-1-db"); strings.Contains(summary(t, m, app, err), "DB") || !db.Destroying {
				t.Errorf("after the parent's unlink: %s, database destroyed: %v", summary(t, m, app, err), db.Destroying)
			}
		})
	}
}

func TestAnInheritedLoginIsThatOfTheReviewAppsDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, by := newShop(t), control.Platform()
		setLogin := func(db cluster.AppName, user, password string) {
			sealed, err := m.Sealer.Seal([]byte(password), control.LoginPurpose)
			if err != nil {
				t.Fatal(err)
			}
			controltest.Propose(t, m.Plane, command.SetLogins{By: by, App: db, Logins: []cluster.Login{{User: user, Password: sealed}}})
		}
		setLogin("db", "app2", "production")
		sealed, err := m.Seal("shop", map[string]cluster.Redacted{"PGUSER": "app2", "PGPASSWORD": "production"})
		if err != nil {
			t.Fatal(err)
		}
		review := cluster.Review{ID: "1", Head: cluster.ReviewHead{Commit: "abcdef1", Branch: "prices", Trusted: true}}
		controltest.Propose(t, m.Plane, command.ChangeConfig{By: by, App: "shop", Set: sealed},
			command.SetReviews{By: by, App: "shop", Settings: &cluster.ReviewSettings{Inherit: []string{"PGPASSWORD", "PGUSER"}}},
			command.RecordReviews{By: by, App: "shop", Heads: map[cluster.ReviewID]cluster.ReviewHead{"1": review.Head}})
		if _, err := m.ReviewApp(t.Context(), "shop", review); err != nil {
			t.Fatal(err)
		}
		setLogin("shop-pr-1-db", "app", "review")
		app, err := m.ReviewApp(t.Context(), "shop", review)
		if got := summary(t, m, app, err); !strings.Contains(got, "PGPASSWORD=review PGUSER=app ") {
			t.Errorf("got %s", got)
		}
	})
}

func TestAReviewAppWhoseDataDoesNotFitIsNotCreated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, by := newShop(t), control.Platform()
		m.copies = tempcopy.New(m.Plane, tempcopy.Config{Volumes: smallBackups{},
			Spaces: func(cluster.NodeID) []cluster.Space { return []cluster.Space{{FreeBytes: 999}} }})
		review := cluster.Review{ID: "1", Head: cluster.ReviewHead{Commit: "abcdef1", Trusted: true}}
		controltest.Propose(t, m.Plane, command.SetReviews{By: by, App: "shop", Settings: &cluster.ReviewSettings{CopyData: true}},
			command.RecordReviews{By: by, App: "shop", Heads: map[cluster.ReviewID]cluster.ReviewHead{"1": review.Head}})
		_, err := m.ReviewApp(t.Context(), "shop", review)
		controltest.WantError(t, err, cluster.KindUnplaceable, "unplaceable")
		if len(m.Store.State().Children("shop")) > 0 {
			t.Error("it was created")
		}
	})
}

func TestNoPatternSelectsAGeneratedSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newShop(t)
		shop := *m.Store.State().LookupApp("shop")
		sealed, err := m.Seal(shop.Key(), map[string]cluster.Redacted{"SERVICE_PASSWORD_A": "random"})
		if err != nil {
			t.Fatal(err)
		}
		shop.Project = &cluster.ProjectMember{Generated: sealed}
		shop.Reviews = &cluster.Reviews{ReviewSettings: cluster.ReviewSettings{Inherit: []string{"*", "NAMED"}}}
		config := datarefs.Literals(map[string]cluster.Redacted{"LOGIN": "admin:random", "NAMED": "random", "PLAIN": "1", "OLD": "key"})
		shop.Generated = []string{"OLD"} // by a release that is no longer kept
		if keys, err := m.inheritedKeys(&shop, config); err != nil || !slices.Equal(keys, []string{"NAMED", "PLAIN"}) {
			t.Errorf("got %v, %v", keys, err)
		}
	})
}
