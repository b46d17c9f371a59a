package server

import (
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
)

// The test checks all files and encrypted values that are keyed by the app's name.
func TestRenamedAppKeepsItsData(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	ctx := t.Context()
	h.createApp("blog")
	c := newClone(h, "blog")
	c.commit(procfile("web: ok\n"))
	c.must("push", "paas", "main")
	if _, err := h.client.ChangeConfig(ctx, "blog", api.ChangeConfig{Set: map[string]cluster.Redacted{"LEVEL": "info"}}); err != nil {
		t.Fatal(err)
	}
	if _, err := h.client.AddDomain(ctx, "blog", api.AddDomain{Host: "www.example.org"}); err != nil {
		t.Fatal(err)
	}
	maria := h.invite(api.CreateUser{Name: "maria", Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleOperator}})
	h.await("the config is live", func() bool {
		app, err := h.client.App(ctx, "blog")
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
	before := running(h.client, "blog")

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

	out, err := c.git("push", "paas", "main")
	if err == nil {
		t.Fatal("the old remote takes pushes")
	}
	contains(t, out, "it was renamed to weblog", "paas git remote -a weblog")
	_, err = maria.App(ctx, "blog")
	if e := wantKind(t, err, cluster.KindNotFound, "app"); e.Reason != "it was renamed to weblog" {
		t.Errorf("who has the app alone is told %q", e.Reason)
	}

	c.must("remote", "set-url", "paas", strings.Replace(c.remote, "/blog.git", "/weblog.git", 1))
	c.commit(map[string]string{"more": "text"})
	contains(t, c.must("push", "paas", "main"), "v3 is live", "https://weblog.localhost:8443")
	if _, err := maria.Rollback(ctx, "weblog", api.Rollback{To: 2}); err != nil {
		t.Errorf("back to a release of before: %v", err)
	}

	// The old name is free, and a new app with that name shares nothing with the renamed one.
	h.createApp("blog")
	if refs := strings.TrimSpace(newClone(h, "blog").refs()); refs != "" {
		t.Errorf("the next app of the old name has %s", refs)
	}
	h.mustDeploy("blog", procfile("web: ok\n"))
	h.restart()
	contains(t, newClone(h, "weblog").refs(), "refs/heads/main")
	if v, err := h.client.ConfigValue(ctx, "weblog", "LEVEL"); err != nil || v.Value != "info" {
		t.Errorf("after a restart its config is %+v %v", v, err)
	}
}

func TestRenameWaitsForNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: ok\n"))
		leave, err := h.server.Components().Deployer.Turn(t.Context(), control.NewReport(nil), "blog", "a deployment by ada")
		if err != nil {
			t.Fatal(err)
		}
		_, err = h.client.RenameApp(t.Context(), "blog", api.RenameApp{Name: "weblog"})
		if e := wantKind(t, err, cluster.KindConflict, "app_busy"); !strings.Contains(e.Reason, "a deployment by ada") {
			t.Errorf("it says %q", e.Reason)
		}
		leave()
		if _, err := h.client.RenameApp(t.Context(), "blog", api.RenameApp{Name: "weblog"}); err != nil {
			t.Error(err)
		}
	})
}

// A server was down while an app was renamed and a new app took its name. It must not mix up their repositories.
func TestServerThatWasAwayFindsRenamedRepositories(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	first, others := g.leader()
	leader, away := g[first], g[others[0]]
	leader.createApp("blog")
	c := newClone(leader, "blog")
	one := c.commit(procfile("web: ok\n"))
	c.must("push", "paas", "main")
	g.awaitCopies("blog", "refs/heads/main", one)

	away.stop()
	if _, err := leader.client.RenameApp(t.Context(), "blog", api.RenameApp{Name: "weblog"}); err != nil {
		t.Fatal(err)
	}
	leader.createApp("blog")
	c.retarget(leader, "weblog")
	two := c.commit(map[string]string{"more": "text"})
	c.must("push", "paas", "main")
	other := newClone(leader, "blog")
	three := other.commit(procfile("web: ok\n"))
	other.must("push", "paas", "main")
	away.start()
	st := leader.server.Store.State()
	g.awaitCopies(cluster.AppName(st.KeyOf("weblog")), "refs/heads/main", two)
	g.awaitCopies(cluster.AppName(st.KeyOf("blog")), "refs/heads/main", three)
}
