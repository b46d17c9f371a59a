//go:build slow

package integration

import (
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

// The test checks all files and encrypted values that are keyed by the app's name.
func TestRenamedAppKeepsItsData(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	ctx := t.Context()
	h.CreateApp("blog")
	c := servertest.NewClone(h, "blog")
	c.Commit(servertest.Procfile("web: ok\n"))
	c.Must("push", "paas", "main")
	if _, err := h.Client.ChangeConfig(ctx, "blog", api.ChangeConfig{Set: map[string]cluster.Redacted{"LEVEL": "info"}}); err != nil {
		t.Fatal(err)
	}
	if _, err := h.Client.AddDomain(ctx, "blog", api.AddDomain{Host: "www.example.org"}); err != nil {
		t.Fatal(err)
	}
	maria := h.Invite(api.CreateUser{Name: "maria", Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleOperator}})
	h.Await("the config is live", func() bool {
		app, err := h.Client.App(ctx, "blog")
		return err == nil && app.Current == 2 && app.Deployment == nil
	})
	running := func(c *api.Client, app cluster.AppName) (ids []cluster.AllocationID) {
		list, err := c.Processes(ctx, app)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range list.Allocations {
			if a.Desired == cluster.DesiredRun {
				ids = append(ids, a.ID)
			}
		}
		return ids
	}
	before := running(h.Client, "blog")

	app, err := maria.RenameApp(ctx, "blog", api.RenameApp{Name: "weblog"})
	if err != nil || app.Name != "weblog" || app.URL != "https://weblog.localhost:8443" || app.Current != 2 {
		t.Fatalf("renamed: %+v %v", app, err)
	}
	if after := running(maria, "weblog"); len(after) != 1 || !slices.Equal(after, before) {
		t.Errorf("its replicas are %v, were %v", after, before)
	}
	if v, err := maria.ConfigValue(ctx, "weblog", "LEVEL"); err != nil || v.Value != "info" {
		t.Errorf("its config is %+v %v", v, err)
	}

	out, err := c.Git("push", "paas", "main")
	if err == nil {
		t.Fatal("the old remote takes pushes")
	}
	servertest.WantText(t, out, "it was renamed to weblog", "paas git remote -a weblog")
	_, err = maria.App(ctx, "blog")
	if e := servertest.WantKind(t, err, cluster.KindNotFound, "app"); e.Reason != "it was renamed to weblog" {
		t.Errorf("who has the app alone is told %q", e.Reason)
	}

	c.Must("remote", "set-url", "paas", strings.Replace(c.Remote, "/blog.git", "/weblog.git", 1))
	c.Commit(map[string]string{"more": "text"})
	servertest.WantText(t, c.Must("push", "paas", "main"), "v3 is live", "https://weblog.localhost:8443")
	if _, err := maria.Rollback(ctx, "weblog", api.Rollback{To: 2}); err != nil {
		t.Errorf("back to a release of before: %v", err)
	}

	// The old name is free, and a new app with that name shares nothing with the renamed one.
	h.CreateApp("blog")
	if refs := strings.TrimSpace(servertest.NewClone(h, "blog").Refs()); refs != "" {
		t.Errorf("the next app of the old name has %s", refs)
	}
	h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
	h.Restart()
	servertest.WantText(t, servertest.NewClone(h, "weblog").Refs(), "refs/heads/main")
	if v, err := h.Client.ConfigValue(ctx, "weblog", "LEVEL"); err != nil || v.Value != "info" {
		t.Errorf("after a restart its config is %+v %v", v, err)
	}
}

func TestRenameWaitsForNothing(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		leave, err := h.Server.Components().Deployer.Turn(t.Context(), control.NewReport(nil), "blog", "a deployment by ada")
		if err != nil {
			t.Fatal(err)
		}
		_, err = h.Client.RenameApp(t.Context(), "blog", api.RenameApp{Name: "weblog"})
		if e := servertest.WantKind(t, err, cluster.KindConflict, "app_busy"); !strings.Contains(e.Reason, "a deployment by ada") {
			t.Errorf("it says %q", e.Reason)
		}
		leave()
		if _, err := h.Client.RenameApp(t.Context(), "blog", api.RenameApp{Name: "weblog"}); err != nil {
			t.Error(err)
		}
	})
}

// A server was down while an app was renamed and a new app took its name. It must not mix up their repositories.
func TestServerThatWasAwayFindsRenamedRepositories(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroup(t, 3)
	first, others := g.Leader()
	leader, away := g[first], g[others[0]]
	leader.CreateApp("blog")
	c := servertest.NewClone(leader, "blog")
	one := c.Commit(servertest.Procfile("web: ok\n"))
	c.Must("push", "paas", "main")
	g.AwaitCopies("blog", "refs/heads/main", one)

	away.Stop()
	if _, err := leader.Client.RenameApp(t.Context(), "blog", api.RenameApp{Name: "weblog"}); err != nil {
		t.Fatal(err)
	}
	leader.CreateApp("blog")
	c.Retarget(leader, "weblog")
	two := c.Commit(map[string]string{"more": "text"})
	c.Must("push", "paas", "main")
	other := servertest.NewClone(leader, "blog")
	three := other.Commit(servertest.Procfile("web: ok\n"))
	other.Must("push", "paas", "main")
	away.Start()
	st := leader.Server.Store.State()
	g.AwaitCopies(cluster.AppName(st.KeyOf("weblog")), "refs/heads/main", two)
	g.AwaitCopies(cluster.AppName(st.KeyOf("blog")), "refs/heads/main", three)
}

func TestARenameTakesNoDataOfOthers(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.CreateApp("shop")
		by := command.By{Actor: "ann", At: time.Now()}
		h.Propose(command.CreateVolume{By: by, App: "shop", Name: "orders"})
		if err := h.Client.DestroyApp(t.Context(), "shop", "shop"); err != nil {
			t.Fatal(err)
		}
		token, err := h.Client.CreateToken(t.Context(),
			api.CreateToken{Name: "ci", Scope: cluster.ScopeAdmin, Apps: []cluster.AppName{"blog"}})
		if err != nil {
			t.Fatal(err)
		}
		operator := h.As(string(token.Text))
		if _, err := operator.RenameApp(t.Context(), "blog", api.RenameApp{Name: "shop"}); cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("to a name with a volume: %v", err)
		}
		if _, err := operator.RenameApp(t.Context(), "blog", api.RenameApp{Name: "weblog"}); err != nil {
			t.Errorf("to a free name: %v", err)
		}
	})
}
