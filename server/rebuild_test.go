package server

import (
	"errors"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

// rebuild rebuilds an app, and returns its progress messages.
func (h *host) rebuild(app cluster.AppName) (*api.DeployResult, *news, error) {
	h.t.Helper()
	n := &news{}
	res, err := h.client.Rebuild(h.t.Context(), app, api.Rebuild{}, n.add)
	return res, n, err
}

func TestRebuildUsesTheNewBaseImage(t *testing.T) {
	t.Parallel()
	h, c := newHostAndClone(t)
	commit := c.commit(procfile("web: ok\n"))
	contains(t, c.must("push", "paas", "main"), "v1 is live")
	if _, err := h.client.ChangeConfig(t.Context(), "blog", api.ChangeConfig{Set: map[string]cluster.Redacted{"LEVEL": "debug"}}); err != nil {
		t.Fatal(err)
	}
	h.await("v2 serves", func() bool { app, err := h.client.App(t.Context(), "blog"); return err == nil && app.Current == 2 })

	res, n, err := h.rebuild("blog")
	if err != nil || res.Release != 0 || res.Deployment != "" || res.Build == "" {
		t.Fatalf("the same image: %+v %v\n%s", res, err, n)
	}
	contains(t, n.last().Text, "nothing was released")

	h.images.renew("fixed")
	if res, n, err = h.rebuild("blog"); err != nil || res.Release != 3 {
		t.Fatalf("another base: %+v %v\n%s", res, err, n)
	}
	contains(t, n.String(), "v3 is live")
	rel, err := h.client.Release(t.Context(), "blog", 3)
	if err != nil {
		t.Fatal(err)
	}
	if _, has := rel.Config["LEVEL"]; rel.Commit != commit || rel.Description != "Rebuild of v2" || !rel.Pushed || !has {
		t.Errorf("%+v", rel)
	}
	builds, err := h.client.Builds(t.Context(), "blog")
	if err != nil || len(builds) != 3 || len(builds[0].Bases) != 1 || builds[0].Bases[0].Digest != "sha256:fixed" {
		t.Errorf("builds: %+v %v", builds, err)
	}
	if record := h.server.Store.State().Repository("blog"); record.Hash("refs/heads/main") != commit {
		t.Errorf("a rebuild moved the branch: %+v", record)
	}
	contains(t, c.must("push", "paas", "main"), "up-to-date")

	// After a rollback, the current release has an older commit than the branch.
	c.must("commit", "--amend", "-q", "-m", "another")
	c.commit(procfile("web: ok\nworker: ok\n"))
	contains(t, c.must("push", "-f", "paas", "main"), "v4 is live")
	back, err := h.client.Rollback(t.Context(), "blog", api.Rollback{To: 3})
	if err != nil {
		t.Fatal(err)
	}
	if err := h.client.WatchDeployment(t.Context(), "blog", back.Deployment, nil); err != nil {
		t.Fatal(err)
	}
	h.images.renew("fixed again")
	if res, n, err = h.rebuild("blog"); err != nil {
		t.Fatalf("after a rollback: %v\n%s", err, n)
	}
	if rel, err := h.client.Release(t.Context(), "blog", res.Release); err != nil || rel.Commit != commit || len(rel.Processes) != 1 {
		t.Errorf("after a rollback: %+v %v", rel, err)
	}
}

func TestRebuildPullsAPrebuiltImageAgain(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		if _, err := h.client.DeployImage(t.Context(), "blog", api.DeployImage{Image: "example.com/blog:1"}, nil); err != nil {
			t.Fatal(err)
		}
		h.images.renew("moved")
		res, n, err := h.rebuild("blog")
		if err != nil || res.Release != 2 {
			t.Fatalf("%+v %v\n%s", res, err, n)
		}
		if asked := h.images.asked; len(asked) != 1 || asked[0].Image != "example.com/blog:1" || asked[0].Before.Digest == "" {
			t.Errorf("asked for %+v", asked)
		}
		if rel, err := h.client.Release(t.Context(), "blog", 2); err != nil || rel.Prebuilt != "example.com/blog:1" {
			t.Errorf("%+v %v", rel, err)
		}
	})
}

func TestRebuildNeedsTheSource(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		refused := func(code, hint string) {
			t.Helper()
			_, _, err := h.rebuild("blog")
			var e *cluster.Error
			if !errors.As(err, &e) || e.Kind != cluster.KindConflict || e.Code != code || !strings.Contains(e.Hint, hint) {
				t.Errorf("%#v, want %s", err, code)
			}
		}
		refused("no_release", "git push paas main")
		h.mustDeploy("blog", procfile("web: ok\n"))
		refused(api.CodeSourceNotKept, "paas deploy --fresh DIR -a blog")
		if builds, err := h.client.Builds(t.Context(), "blog"); err != nil || len(builds) != 1 {
			t.Errorf("a refusal began a build: %+v %v", builds, err)
		}
	})
}
