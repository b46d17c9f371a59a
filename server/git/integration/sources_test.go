package integration

import (
	"bytes"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/server/git/forge"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

// followed is the app shop, whose source is on a fake GitHub.
type followed struct {
	*servertest.Host
	forge *forgetest.Server
	repo  *forgetest.Project
	hook  forgetest.Hook
}

func followSource(h *servertest.Host) *followed {
	f := &followed{Host: h, forge: forgetest.New(h.T, cluster.ForgeGitHub)}
	f.repo = f.forge.Project("team/shop")
	commit := f.repo.Commit("main", forgetest.Files{"Procfile": "web: ok\n"})
	h.CreateApp("shop")
	f.set(api.SourceSettings{})
	f.hook = f.repo.Hooks()[0]
	f.awaitCommit(commit, cluster.CommitDeployed)
	return f
}

func (f *followed) set(s api.SourceSettings) {
	s.URL, s.Token = f.repo.URL, forgetest.Token
	if _, err := f.Client.SetSource(f.T.Context(), "shop", s); err != nil {
		f.T.Fatal(err)
	}
}

func (f *followed) deliver(via *servertest.Host, secret string, body []byte) error {
	id := f.hook.URL[strings.LastIndex(f.hook.URL, "/")+1:]
	return via.As("").ReceiveHook(f.T.Context(), id, forgetest.Signature(secret, body), bytes.NewReader(body))
}

func (f *followed) notify() {
	f.T.Helper()
	if err := f.deliver(f.Host, f.hook.Secret, []byte("{}")); err != nil {
		f.T.Fatal(err)
	}
}

func (f *followed) push(files forgetest.Files) string {
	f.T.Helper()
	defer f.notify()
	return f.repo.Commit("main", files)
}

func (f *followed) app() *cluster.App {
	app, err := f.Server.Store.State().App("shop")
	if err != nil {
		f.T.Fatal(err)
	}
	return app
}

func (f *followed) awaitCommit(commit string, state cluster.CommitState) {
	f.T.Helper()
	await.Within(f.T, fmt.Sprintf("commit %.7s is %s and posted", commit, state), servertest.LongEnough, func() string {
		if last := f.app().Source.Last; last == nil || last.Commit != commit || last.State != state || !last.Posted {
			return fmt.Sprintf("%+v", last)
		}
		return ""
	})
}

// settle returns after a whole pass of the source's loop. A pass notes its check after the previous one has ended.
func (f *followed) settle() {
	f.T.Helper()
	for range 2 {
		before, _ := f.Client.Source(f.T.Context(), "shop")
		f.notify()
		f.Await("the source is checked", func() bool {
			now, err := f.Client.Source(f.T.Context(), "shop")
			return err == nil && now.Activity.CheckedAt.After(before.Activity.CheckedAt)
		})
	}
}

func (f *followed) wantBuilds(commit string, want int) {
	f.T.Helper()
	got := 0
	for b := range f.Server.Store.State().Builds("shop") {
		if b.Commit == commit {
			got++
		}
	}
	if got != want {
		f.T.Fatalf("commit %.7s has %d builds, want %d", commit, got, want)
	}
}

func (f *followed) wantStatus(commit string, want forge.State) {
	f.T.Helper()
	if got := f.repo.Status(commit, "paas/shop"); got.State != want {
		f.T.Fatalf("commit %.7s has status %+v, want %s", commit, got, want)
	}
}

func TestSourceTriesEachCommitOnce(t *testing.T) {
	t.Parallel()
	f := followSource(servertest.NewHost(t))
	good := f.push(forgetest.Files{"Procfile": "web: ok 2\n"})
	f.awaitCommit(good, cluster.CommitDeployed)
	f.wantStatus(good, forge.Success)
	f.Images.Renew("newer")
	if res, err := f.Client.Rebuild(t.Context(), "shop", api.Rebuild{}, nil); err != nil || res.Release != 3 {
		t.Fatalf("rebuild: %+v, %v", res, err)
	}
	if _, err := f.Client.Rollback(t.Context(), "shop", api.Rollback{To: 1}); err != nil {
		t.Fatal(err)
	}
	f.Await("the rollback serves", func() bool { return f.app().Current == 4 })
	f.settle()
	f.wantBuilds(good, 2)

	broken := f.push(forgetest.Files{"build": "fail"})
	f.awaitCommit(broken, cluster.CommitFailed)
	f.wantStatus(broken, forge.Failure)
	f.settle()
	f.wantBuilds(broken, 1)

	if _, err := f.Client.UpdateSource(t.Context(), "shop", api.SourceUpdate{Paused: true}); err != nil {
		t.Fatal(err)
	}
	fixed := f.push(forgetest.Files{"build": "", "Procfile": "web: ok fixed\n"}) // the image that was rolled back would be held
	f.settle()
	f.wantBuilds(fixed, 0)
	if _, err := f.Client.UpdateSource(t.Context(), "shop", api.SourceUpdate{}); err != nil {
		t.Fatal(err)
	}
	f.awaitCommit(fixed, cluster.CommitDeployed)
	if err := f.Client.RemoveSource(t.Context(), "shop"); err != nil {
		t.Fatal(err)
	}
	f.Await("the webhook is deleted", func() bool { return len(f.repo.Hooks()) == 0 })
	servertest.WantKind(t, f.deliver(f.Host, f.hook.Secret, nil), cluster.KindNotFound, "hook")
}

func TestSourceWaitsForNamedChecks(t *testing.T) {
	t.Parallel()
	f := followSource(servertest.NewHost(t))
	f.set(api.SourceSettings{After: &[]string{"test"}})
	older := f.push(forgetest.Files{"a": "1"})
	f.awaitCommit(older, cluster.CommitWaiting)
	commit := f.repo.Commit("main", forgetest.Files{"a": "2"})
	f.repo.AddStatus(commit, "test", "error")
	f.notify()
	f.awaitCommit(commit, cluster.CommitBlocked)
	f.wantStatus(older, forge.Success)
	f.wantBuilds(commit, 0)
	f.repo.AddStatus(commit, "test", "success")
	f.notify()
	f.awaitCommit(commit, cluster.CommitDeployed)
}

func TestSourceReportsARevokedToken(t *testing.T) {
	t.Parallel()
	f := followSource(servertest.NewHost(t))
	f.forge.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusUnauthorized)
		return true
	})
	commit := f.push(forgetest.Files{"a": "1"})
	f.Await("an event reports it", func() bool {
		events, _ := f.Client.Events(t.Context(), "shop", 10)
		return slices.ContainsFunc(events, func(e cluster.Event) bool { return e.Action == "source.error" })
	})
	if s, err := f.Client.Source(t.Context(), "shop"); err != nil || s.Activity.Error.Code != "source_access" {
		t.Fatalf("got %+v, %v", s, err)
	}
	f.forge.Intercept(nil)
	if s, err := f.Client.CheckSource(t.Context(), "shop"); err != nil || s.Activity.Head != commit {
		t.Fatalf("got %+v, %v", s, err)
	}
	f.awaitCommit(commit, cluster.CommitDeployed)
}

func TestSourceSkipsAMarkedCommitButNotTheOneBeforeIt(t *testing.T) {
	t.Parallel()
	f := followSource(servertest.NewHost(t))
	f.set(api.SourceSettings{After: &[]string{"test"}})
	merge := f.repo.Commit("main", forgetest.Files{"www/a": "1", "paas.toml": "[build]\nwatch = ['/www/**', 'scr']\n"})
	bump := f.repo.CommitMessage("main", "Release 1.2\n\n[Skip CI]", forgetest.Files{"www/a": "2"})
	f.notify()
	f.awaitCommit(merge, cluster.CommitWaiting)
	f.repo.AddStatus(merge, "test", "success")
	f.notify()
	f.awaitCommit(bump, cluster.CommitSkipped)
	draft := f.repo.CommitMessage("main", "Draft [skip deploy]", forgetest.Files{"www/a": "3"})
	f.notify()
	f.awaitCommit(draft, cluster.CommitSkipped)
	f.wantStatus(draft, forge.Success)
	f.wantBuilds(merge, 1)
	f.wantBuilds(bump, 0)

	f.awaitCommit(f.push(forgetest.Files{"src/a": "1"}), cluster.CommitSkipped)
	if reason := f.app().Source.Last.Reason; !strings.Contains(reason, `"scr" matches no file`) || strings.Contains(reason, "www") {
		t.Errorf("the reason is %q", reason)
	}
}

func TestACheckSeesThatAHeldCommitWasDeployedByHand(t *testing.T) {
	t.Parallel()
	h, ctx := servertest.NewHost(t), t.Context()
	repo := forgetest.New(t, cluster.ForgeGitHub).Project("team/blog")
	access := api.RepositoryAccess{URL: repo.URL, Token: forgetest.Token}
	awaitState := func(want cluster.CommitState) {
		h.Await("the commit is "+string(want), func() bool {
			last := h.Server.Store.State().LookupApp("blog").Source.Last
			return last != nil && last.State == want
		})
	}
	repo.Commit("main", forgetest.Files{"Procfile": "web: ok", "allow": "192.0.2.0/24"})
	h.CreateApp("blog")
	h.Must(servertest.ErrorOf(h.Client.SetSource(ctx, "blog", api.SourceSettings{RepositoryAccess: access})))
	awaitState(cluster.CommitDeployed)
	commit := repo.Commit("main", forgetest.Files{"allow": "0.0.0.0/0"})
	h.Must(servertest.ErrorOf(h.Client.CheckSource(ctx, "blog")))
	awaitState(cluster.CommitHeld)
	h.Must(servertest.ErrorOf(h.Client.DeployGit(ctx, "blog", api.DeployGit{RepositoryAccess: access}, nil)))
	status, err := h.Client.CheckSource(ctx, "blog")
	h.Must(err)
	if last := status.Source.Last; last.Commit != commit || last.State != cluster.CommitDeployed || last.Release != 2 {
		t.Errorf("the check returns %+v", last)
	}
	awaitState(cluster.CommitDeployed)
	if h.LatestOf("blog") != 2 {
		t.Errorf("blog is at %s", h.LatestOf("blog"))
	}
}

func TestASourceWatchesWhatItsDockerfileCopies(t *testing.T) {
	t.Parallel()
	f := followSource(servertest.NewHost(t))
	s := api.SourceSettings{Branch: "missing", Build: &api.BuildChange{Dockerfile: new("apps/shop/Dockerfile")}}
	s.URL = f.repo.URL
	if _, err := f.Client.SetSource(t.Context(), "shop", s); err == nil || f.app().BuildSettings != nil {
		t.Fatalf("a refused source has changed the app: %v", err)
	}
	s.Branch = ""
	f.set(s)
	f.awaitCommit(f.push(forgetest.Files{"apps/shop/Dockerfile": "FROM base\nCOPY packages apps/shop /"}), cluster.CommitDeployed)
	f.awaitCommit(f.push(forgetest.Files{"apps/admin/index.html": "1"}), cluster.CommitSkipped)
	f.awaitCommit(f.push(forgetest.Files{"packages/style.css": "1"}), cluster.CommitDeployed)
}
