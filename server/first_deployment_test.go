package server

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
)

func TestANewAppKeepsThePortOnWhichItListens(t *testing.T) {
	for _, name := range []string{"stateless", "with a volume"} {
		runInBubble(t, name, func(t *testing.T) {
			h, began := newHost(t), time.Now()
			if h.createApp("blog"); name != "stateless" {
				if err := errors.Join(errorOf(h.client.CreateVolume(t.Context(), "blog", api.CreateVolume{Name: "data"})),
					errorOf(h.client.AttachVolume(t.Context(), "blog", "data", api.AttachVolume{Path: "/data"}))); err != nil {
					t.Fatal(err)
				}
			}
			res, progress, err := h.deploy("blog", procfile("web: listen 3000\n"))
			if err != nil || res.Release != 1 || time.Since(began) > 15*time.Second {
				t.Fatalf("after %s: %v\n%s", time.Since(began), err, progress)
			}
			contains(t, progress.String(), "paas uses port 3000")
			h.mustDeploy("blog", procfile("web: listen 3000\nworker: ok\n"))
		})
	}
}

func TestAPortIsAdoptedAgainAfterAFailedFirstDeployment(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		time.AfterFunc(4*time.Second, func() {
			h.agent.mu.Lock()
			defer h.agent.mu.Unlock()
			h.agent.crashing = []string{"blog v1"}
		})
		_, progress, err := h.deploy("blog", procfile("web: listen 3000\n"))
		if contains(t, progress.String(), "paas uses port 3000"); err == nil {
			t.Fatal("the first deployment has succeeded")
		}
		if r, _ := h.server.Store.State().Release("blog", 1); r.Processes["web"].Port != 3000 {
			t.Error("a retry would lack the port")
		}
		h.mustDeploy("blog", procfile("web: listen 4000\n"))
	})
}

func TestSettingsComeWithTheirDeployment(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		h.mustDeploy("blog", procfile("web: listen 8080\n"))
		before := h.server.Store.State()
		s := api.DeploySettings{BuildChange: api.BuildChange{BuildCommand: new("make größer")}, Port: 3000, MemoryBytes: 64 << 20, CheckPath: "/up"}
		for _, dry := range []bool{true, false} {
			in := api.DeploySource{Archive: sourceArchive(t, procfile("web: listen 3000\n")), Settings: s, DryRun: dry}
			if _, err := h.client.DeploySource(t.Context(), "blog", in, nil); err != nil || dry && h.server.Store.State() != before {
				t.Fatalf("dry run %t: %v", dry, err)
			}
		}
		h.mustDeploy("blog", procfile("web: listen 3000\n"))
		a, _ := h.client.App(t.Context(), "blog")
		if web := a.Release.Processes["web"]; a.Current != 3 || web.MemoryBytes != 64<<20 || web.Check.Path != "/up" || a.BuildSettings.BuildCommand != "make größer" {
			t.Errorf("%s has %+v", a.Current, web)
		}
		res, err := h.client.Rollback(t.Context(), "blog", api.Rollback{To: 1})
		if err != nil || h.client.WatchDeployment(t.Context(), "blog", res.Deployment, nil) != nil {
			t.Errorf("the old image does not get its port back: %v", err)
		}
	})
}

func TestFixesDeployTheReleaseThatFailed(t *testing.T) {
	for name, earlier := range map[string]int{"first release": 0, "later release": 1} {
		runInBubble(t, name, func(t *testing.T) {
			u := signInToDashboard(newHost(t))
			u.agent.disk.with(func() { u.agent.disk.dump = "empty" })
			u.createApp("blog")
			for range earlier {
				u.mustDeploy("blog", procfile("web: ok\n"))
			}
			fail := func(variable, hint string) string {
				_, _, err := u.deploy("blog", procfile("web: needs "+variable+"\n"))
				res := u.settle("blog").Last
				contains(t, wantKind(t, err, cluster.KindRolloutFailed, "rollout.crashed").Hint, hint)
				page, _ := readPage(u.web, "https://"+u.server.Addr().String()+"/apps/blog/deploys/"+string(res.ID), "")
				contains(t, page, "exited with code 1", variable+" is not set", "Edit variables and retry")
				return fmt.Sprint(int(res.Release))
			}
			old := fail("REDIS_URL", "paas databases create valkey blog-valkey")
			u.submit("/apps/blog/fix", "blog is live on", "release", old, "title", "Add Valkey and retry")
			if command := u.settle("blog").Release.Processes["web"].Command; command[0] != "needs" {
				t.Errorf("it runs %q", command)
			}
			newer := fail("API_KEY", "--env API_KEY=VALUE")
			form, _ := readPage(u.web, "https://"+u.server.Addr().String()+"/apps/blog/retry", "")
			contains(t, form, "paas rollback v"+newer+" --again")
			u.submit("/apps/blog/retry", "nothing to retry", "release", old)
			u.submit("/apps/blog/retry", "blog is live on", "release", newer, "var:API_KEY", `a "b" \n`)
			if got := u.agent.env("blog", "web.1")["API_KEY"].Reveal(); got != `a "b" \n` {
				t.Errorf("API_KEY is %q", got)
			}
		})
	}
}

func TestTheGitFormOffersWhatTheRepositoryNeeds(t *testing.T) {
	t.Parallel()
	u := signInToDashboard(newHost(t))
	u.agent.disk.with(func() { u.agent.disk.dump = "empty" })
	repo := forgetest.New(t, cluster.ForgeGitHub).Project("team/shop")
	repo.Commit("main", forgetest.Files{"Procfile": "web: needs REDIS_URL\n", "package.json": "{}", ".env.example": "REDIS_URL=\nAPI_KEY=abc\n"})
	page := u.submit("/new/git/inspect", "Node app detected", "url", repo.URL, "token", forgetest.Token, "name", "typed")
	contains(t, page, `value="valkey" selected`, `name="var:API_KEY"`, "for example: abc", `value="typed"`)
	inspected := page
	for _, action := range []string{"/new/git", "/new/git/inspect"} {
		u.submit(action, "entered again", "url", repo.URL+"2", "kept-url", repo.URL+"2", "kept-token", hiddenField(page, "kept-token"))
	}
	page = u.submit("/new/git", "form-problem", "url", repo.URL, "name", "Not valid", "kept-url", repo.URL, "kept-token", hiddenField(page, "kept-token"))
	if strings.Contains(inspected+page, forgetest.Token) {
		t.Error("the form contains the token in plain text")
	}
	u.createApp("shop-valkey") // the database needs another name
	u.submit("/new/git", "shop is live on v1", "url", repo.URL, "kept-url", hiddenField(page, "kept-url"),
		"kept-token", hiddenField(page, "kept-token"), "cache", "valkey", "var:API_KEY", "k", "memory", "100", "follow", "yes")
	if a := u.settle("shop"); a.Source.Paused || a.Config["API_KEY"].Key == "" || a.Release.Processes["web"].MemoryBytes != 100<<20 {
		t.Errorf("got %+v", a)
	}
}
