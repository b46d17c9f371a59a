package integration

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

func TestANewAppKeepsThePortOnWhichItListens(t *testing.T) {
	for _, name := range []string{"stateless", "with a volume"} {
		servertest.RunInBubble(t, name, func(t *testing.T) {
			h, began := servertest.NewHost(t), time.Now()
			h.CreateApp("blog")
			if name != "stateless" {
				if err := errors.Join(servertest.ErrorOf(h.Client.CreateVolume(t.Context(), "blog", api.CreateVolume{Name: "data"})),
					servertest.ErrorOf(h.Client.AttachVolume(t.Context(), "blog", "data", api.AttachVolume{Path: "/data"}))); err != nil {
					t.Fatal(err)
				}
			}
			res, progress, err := h.Deploy("blog", servertest.Procfile("web: listen 3000\n"))
			if err != nil || res.Release != 1 || time.Since(began) > 15*time.Second {
				t.Fatalf("after %s: %v\n%s", time.Since(began), err, progress)
			}
			servertest.WantText(t, progress.String(), "paas uses port 3000")
			h.MustDeploy("blog", servertest.Procfile("web: listen 3000\nworker: ok\n"))
		})
	}
}

func TestAPortIsAdoptedAgainAfterAFailedFirstDeployment(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		time.AfterFunc(4*time.Second, func() {
			h.Agent.Mu.Lock()
			defer h.Agent.Mu.Unlock()
			h.Agent.Crashing = []string{"blog v1"}
		})
		_, progress, err := h.Deploy("blog", servertest.Procfile("web: listen 3000\n"))
		servertest.WantText(t, progress.String(), "paas uses port 3000")
		if err == nil {
			t.Fatal("the first deployment has succeeded")
		}
		if r, _ := h.Server.Store.State().Release("blog", 1); r.Processes["web"].Port != 3000 {
			t.Error("a retry would lack the port")
		}
		h.MustDeploy("blog", servertest.Procfile("web: listen 4000\n"))
	})
}

func TestSettingsComeWithTheirDeployment(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: listen 8080\n"))
		before := h.Server.Store.State()
		s := api.DeploySettings{BuildChange: api.BuildChange{BuildCommand: new("make größer")}, Port: 3000, MemoryBytes: 64 << 20, CheckPath: "/up"}
		for _, dry := range []bool{true, false} {
			in := api.DeploySource{Archive: servertest.SourceArchive(t, servertest.Procfile("web: listen 3000\n")), Settings: s, DryRun: dry}
			if _, err := h.Client.DeploySource(t.Context(), "blog", in, nil); err != nil || dry && h.Server.Store.State() != before {
				t.Fatalf("dry run %t: %v", dry, err)
			}
		}
		h.MustDeploy("blog", servertest.Procfile("web: listen 3000\n"))
		a, _ := h.Client.App(t.Context(), "blog")
		if web := a.Release.Processes["web"]; a.Current != 3 || web.MemoryBytes != 64<<20 || web.Check.Path != "/up" || a.BuildSettings.BuildCommand != "make größer" {
			t.Errorf("%s has %+v", a.Current, web)
		}
		res, err := h.Client.Rollback(t.Context(), "blog", api.Rollback{To: 1})
		if err != nil || h.Client.WatchDeployment(t.Context(), "blog", res.Deployment, nil) != nil {
			t.Errorf("the old image does not get its port back: %v", err)
		}
	})
}

func TestFixesDeployTheReleaseThatFailed(t *testing.T) {
	for name, earlier := range map[string]int{"first release": 0, "later release": 1} {
		servertest.RunInBubble(t, name, func(t *testing.T) {
			u := servertest.SignInToDashboard(servertest.NewHost(t))
			u.Agent.Disk.With(func() { u.Agent.Disk.Dump = "empty" })
			u.CreateApp("blog")
			for range earlier {
				u.MustDeploy("blog", servertest.Procfile("web: ok\n"))
			}
			fail := func(variable, hint string) string {
				_, _, err := u.Deploy("blog", servertest.Procfile("web: needs "+variable+"\n"))
				res := u.Settle("blog").Last
				servertest.WantText(t, servertest.WantKind(t, err, cluster.KindRolloutFailed, "rollout.crashed").Hint, hint)
				page, _ := servertest.ReadPage(u.Web, "https://"+u.Server.Addr().String()+"/apps/blog/deploys/"+string(res.ID), "")
				servertest.WantText(t, page, "exited with code 1", variable+" is not set", "Edit variables and retry")
				return fmt.Sprint(int(res.Release))
			}
			old := fail("REDIS_URL", "paas databases create valkey blog-valkey")
			u.Submit("/apps/blog/fix", "blog is live on", "release", old, "title", "Add Valkey and retry")
			if command := u.Settle("blog").Release.Processes["web"].Command; command[0] != "needs" {
				t.Errorf("it runs %q", command)
			}
			newer := fail("API_KEY", "--env API_KEY")
			form, _ := servertest.ReadPage(u.Web, "https://"+u.Server.Addr().String()+"/apps/blog/retry", "")
			servertest.WantText(t, form, "paas deployments retry d-")
			u.Submit("/apps/blog/retry", "nothing to retry", "release", old)
			u.Submit("/apps/blog/retry", "blog is live on", "release", newer, "var:API_KEY", `a "b" \n`)
			if got := u.Agent.Env("blog", "web.1")["API_KEY"].Reveal(); got != `a "b" \n` {
				t.Errorf("API_KEY is %q", got)
			}
		})
	}
}

func TestTheGitFormOffersWhatTheRepositoryNeeds(t *testing.T) {
	t.Parallel()
	u := servertest.SignInToDashboard(servertest.NewHost(t))
	u.Agent.Disk.With(func() { u.Agent.Disk.Dump = "empty" })
	repo := forgetest.New(t, cluster.ForgeGitHub).Project("team/shop")
	repo.Commit("main", forgetest.Files{"Procfile": "web: needs REDIS_URL\n", "package.json": "{}", ".env.example": "REDIS_URL=\nAPI_KEY=abc\n"})
	page := u.Submit("/new/git/inspect", "Node app (package.json)", "url", repo.URL, "token", forgetest.Token, "name", "typed")
	servertest.WantText(t, page, `value="valkey" selected`, `name="var:API_KEY"`, "for example: abc", `value="typed"`)
	inspected := page
	for _, action := range []string{"/new/git", "/new/git/inspect"} {
		u.Submit(action, "entered again", "url", repo.URL+"2", "kept-url", repo.URL+"2", "kept-token", servertest.HiddenField(page, "kept-token"))
	}
	page = u.Submit("/new/git", "form-problem", "url", repo.URL, "name", "Not valid", "kept-url", repo.URL, "kept-token", servertest.HiddenField(page, "kept-token"))
	if strings.Contains(inspected+page, forgetest.Token) {
		t.Error("the form contains the token in plain text")
	}
	u.CreateApp("shop-valkey") // the database needs another name
	u.Submit("/new/git", "shop is live on v1", "url", repo.URL, "kept-url", servertest.HiddenField(page, "kept-url"),
		"kept-token", servertest.HiddenField(page, "kept-token"), "cache", "valkey", "var:API_KEY", "k", "memory", "100", "follow", "yes")
	if a := u.Settle("shop"); a.Source.Paused || a.Config["API_KEY"].Key == "" || a.Release.Processes["web"].MemoryBytes != 100<<20 {
		t.Errorf("got %+v", a)
	}
}
