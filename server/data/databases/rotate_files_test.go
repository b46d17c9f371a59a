package databases

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/server/deploy"
	"paas/store/command"
)

func TestRotationFindsTheOldPasswordInFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, password := controltest.New(t), cluster.Redacted("old-secret")
		app := cluster.App{Name: "shop", Links: []cluster.Link{{To: "db"}}}
		state := func(current, deploying cluster.ReleaseVersion) *cluster.State {
			d := (&cluster.State{}).Draft(1)
			app.Current = current
			d.PutApp(app)
			for i, content := range []cluster.Redacted{"url: postgres://app:old-secret@db", "pw = old-secret", "pw = new-secret"} {
				sealed, err := p.Seal(app.Key(), map[string]cluster.Redacted{"/etc/shop.conf": content})
				if err != nil {
					t.Fatal(err)
				}
				d.PutRelease(cluster.Release{App: "shop", Version: cluster.ReleaseVersion(i + 1),
					Files: []cluster.ReleaseFile{{Path: "/etc/shop.conf", Content: sealed["/etc/shop.conf"]}}})
			}
			if deploying != 0 {
				d.PutDeployment(cluster.Deployment{ID: "d-1", App: "shop", Release: deploying, State: cluster.DeploymentRolling})
			}
			return d.State()
		}
		for _, st := range []*cluster.State{state(1, 0), state(2, 0), state(3, 2)} {
			e, ok := errors.AsType[*cluster.Error](checkFiles(p, st, "db", password))
			if !ok || e.Reason != "file /etc/shop.conf of shop contains it" || !strings.Contains(e.Hint, "paas apply") {
				t.Errorf("got %#v", e)
			}
		}
		if err := checkFiles(p, state(3, 0), "db", password); err != nil {
			t.Errorf("after paas apply: %v", err)
		}
		got, err := rollbackWarnings(p, state(3, 0), "db", password)
		if err != nil || len(got) != 1 || !strings.HasPrefix(got[0], "file /etc/shop.conf in v2 of shop has") {
			t.Errorf("warnings: %q, %v", got, err)
		}
	})
}

func TestRotationStopsBeforeItChangesAnAppWithThePasswordInAFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, ctx := controltest.New(t), t.Context()
		app := controltest.CreateApp(t, p, "shop")
		sealed, err := p.Seal(app.Key(), map[string]cluster.Redacted{"URL": "postgres://app:old-secret@db", "/etc/pw": "old-secret"})
		if err != nil {
			t.Fatal(err)
		}
		login := func(password string) cluster.Login {
			box, err := p.Sealer.Seal([]byte(password), control.LoginPurpose)
			if err != nil {
				t.Fatal(err)
			}
			return cluster.Login{User: "app", Password: box}
		}
		controltest.Propose(t, p,
			command.CreateService{By: p.By(ctx), Name: "db", Path: "/data", Service: cluster.Service{Kind: "postgres", Version: "17", Port: 5432}},
			command.LinkApp{By: p.By(ctx), App: "shop", To: "db", Variable: "URL", URL: sealed["URL"]},
			command.CreateRelease{By: p.By(ctx), App: "shop", Description: "Deploy",
				Image:     cluster.Image{Repository: "apps/shop", Digest: "sha256:" + strings.Repeat("0", 64)},
				Processes: map[cluster.ProcessType]cluster.Process{"main": {MemoryBytes: 64 << 20, CPUMilli: 100}},
				Files:     []cluster.ReleaseFile{{Path: "/etc/pw", Content: sealed["/etc/pw"]}}})
		m, before := &Manager{Deployer: &deploy.Deployer{Plane: p}}, p.Store.State().Index()
		err = m.retireLogin(ctx, control.NewReport(nil), "db", login("old-secret"), login("new-secret"))
		controltest.WantError(t, err, cluster.KindConflict, "service")
		if p.Store.State().Index() != before {
			t.Error("the refused rotation changed the state")
		}
	})
}
