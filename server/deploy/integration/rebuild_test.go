package integration

import (
	"errors"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// rebuild rebuilds an app, and returns its progress messages.
func rebuild(h *servertest.Host, app cluster.AppName) (*api.DeployResult, *servertest.Progress, error) {
	h.T.Helper()
	n := &servertest.Progress{}
	res, err := h.Client.Rebuild(h.T.Context(), app, api.Rebuild{}, n.Add)
	return res, n, err
}

func TestRebuildUsesTheNewBaseImage(t *testing.T) {
	t.Parallel()
	h, c := servertest.NewHostAndClone(t)
	commit := c.Commit(servertest.Procfile("web: ok\n"))
	servertest.WantText(t, c.Must("push", "paas", "main"), "v1 is live")
	if _, err := h.Client.ChangeConfig(t.Context(), "blog", api.ChangeConfig{Set: map[string]cluster.Redacted{"LEVEL": "debug"}}); err != nil {
		t.Fatal(err)
	}
	h.Await("v2 serves", func() bool { app, err := h.Client.App(t.Context(), "blog"); return err == nil && app.Current == 2 })

	res, n, err := rebuild(h, "blog")
	if err != nil || res.Release != 0 || res.Deployment != "" || res.Build == "" {
		t.Fatalf("the same image: %+v %v\n%s", res, err, n)
	}
	servertest.WantText(t, n.Last().Text, "nothing was released")

	h.Images.Renew("fixed")
	if res, n, err = rebuild(h, "blog"); err != nil || res.Release != 3 {
		t.Fatalf("another base: %+v %v\n%s", res, err, n)
	}
	servertest.WantText(t, n.String(), "v3 is live")
	rel, err := h.Client.Release(t.Context(), "blog", 3)
	if err != nil {
		t.Fatal(err)
	}
	if _, has := rel.Config["LEVEL"]; rel.Commit != commit || rel.Description != "Rebuild of v2" || !rel.Pushed || !has {
		t.Errorf("%+v", rel)
	}
	builds, err := h.Client.Builds(t.Context(), "blog")
	if err != nil || len(builds) != 3 || len(builds[0].Bases) != 1 || builds[0].Bases[0].Digest != "sha256:fixed" {
		t.Errorf("builds: %+v %v", builds, err)
	}
	if record := h.Server.Store.State().Repository("blog"); record.Hash("refs/heads/main") != commit {
		t.Errorf("a rebuild moved the branch: %+v", record)
	}
	servertest.WantText(t, c.Must("push", "paas", "main"), "up-to-date")

	// After a rollback, the current release has an older commit than the branch.
	c.Must("commit", "--amend", "-q", "-m", "another")
	c.Commit(servertest.Procfile("web: ok\nworker: ok\n"))
	servertest.WantText(t, c.Must("push", "-f", "paas", "main"), "v4 is live")
	back, err := h.Client.Rollback(t.Context(), "blog", api.Rollback{To: 3})
	if err != nil {
		t.Fatal(err)
	}
	if err := h.Client.WatchDeployment(t.Context(), "blog", back.Deployment, nil); err != nil {
		t.Fatal(err)
	}
	h.Images.Renew("fixed again")
	if res, n, err = rebuild(h, "blog"); err != nil {
		t.Fatalf("after a rollback: %v\n%s", err, n)
	}
	if rel, err := h.Client.Release(t.Context(), "blog", res.Release); err != nil || rel.Commit != commit || len(rel.Processes) != 1 {
		t.Errorf("after a rollback: %+v %v", rel, err)
	}
}

func TestRebuildPullsAPrebuiltImageAgain(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		if _, err := h.Client.DeployImage(t.Context(), "blog", api.DeployImage{Image: "example.com/blog:1"}, nil); err != nil {
			t.Fatal(err)
		}
		h.Images.Renew("moved")
		res, n, err := rebuild(h, "blog")
		if err != nil || res.Release != 2 {
			t.Fatalf("%+v %v\n%s", res, err, n)
		}
		if asked := h.Images.Asked; len(asked) != 1 || asked[0].Image != "example.com/blog:1" || asked[0].Before.Digest == "" {
			t.Errorf("asked for %+v", asked)
		}
		if rel, err := h.Client.Release(t.Context(), "blog", 2); err != nil || rel.Prebuilt != "example.com/blog:1" {
			t.Errorf("%+v %v", rel, err)
		}
	})
}

func TestRebuildNeedsTheSource(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		refused := func(code, hint string) {
			t.Helper()
			_, _, err := rebuild(h, "blog")
			var e *cluster.Error
			if !errors.As(err, &e) || e.Kind != cluster.KindConflict || e.Code != code || !strings.Contains(e.Hint, hint) {
				t.Errorf("%#v, want %s", err, code)
			}
		}
		refused("no_release", "git push paas main")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		refused(api.CodeSourceNotKept, "paas deploy --fresh DIR -a blog")
		if builds, err := h.Client.Builds(t.Context(), "blog"); err != nil || len(builds) != 1 {
			t.Errorf("a refusal began a build: %+v %v", builds, err)
		}
	})
}
