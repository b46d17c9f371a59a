package server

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
)

// followed is the app shop, whose source is on a fake GitHub.
type followed struct {
	*host
	forge *forgetest.Server
	repo  *forgetest.Project
	hook  forgetest.Hook
}

func followSource(h *host) *followed {
	f := &followed{host: h, forge: forgetest.New(h.t, cluster.ForgeGitHub)}
	f.repo = f.forge.Project("team/shop")
	commit := f.repo.Commit("main", forgetest.Files{"Procfile": "web: ok\n"})
	h.createApp("shop")
	f.set(api.SourceSettings{})
	f.hook = f.repo.Hooks()[0]
	f.awaitCommit(commit, cluster.CommitDeployed)
	return f
}

func (f *followed) set(s api.SourceSettings) {
	s.URL, s.Token = f.repo.URL, forgetest.Token
	if _, err := f.client.SetSource(f.t.Context(), "shop", s); err != nil {
		f.t.Fatal(err)
	}
}

func (f *followed) deliver(via *host, secret string, body []byte) error {
	id := f.hook.URL[strings.LastIndex(f.hook.URL, "/")+1:]
	return via.as("").ReceiveHook(f.t.Context(), id, forgetest.Signature(secret, body), bytes.NewReader(body))
}

func (f *followed) notify() {
	f.t.Helper()
	if err := f.deliver(f.host, f.hook.Secret, []byte("{}")); err != nil {
		f.t.Fatal(err)
	}
}

func (f *followed) push(files forgetest.Files) string {
	f.t.Helper()
	defer f.notify()
	return f.repo.Commit("main", files)
}

func (f *followed) app() *cluster.App {
	app, err := f.server.Store.State().App("shop")
	if err != nil {
		f.t.Fatal(err)
	}
	return app
}

func (f *followed) awaitCommit(commit string, state cluster.CommitState) {
	f.t.Helper()
	await.Within(f.t, fmt.Sprintf("commit %.7s is %s and posted", commit, state), longEnough, func() string {
		if last := f.app().Source.Last; last == nil || last.Commit != commit || last.State != state || !last.Posted {
			return fmt.Sprintf("%+v", last)
		}
		return ""
	})
}

// settle returns after a whole pass of the source's loop. A pass notes its check after the previous one has ended.
func (f *followed) settle() {
	f.t.Helper()
	for range 2 {
		before, _ := f.client.Source(f.t.Context(), "shop")
		f.notify()
		f.await("the source is checked", func() bool {
			now, err := f.client.Source(f.t.Context(), "shop")
			return err == nil && now.Activity.CheckedAt.After(before.Activity.CheckedAt)
		})
	}
}

func (f *followed) wantBuilds(commit string, want int) {
	f.t.Helper()
	got := 0
	for b := range f.server.Store.State().Builds("shop") {
		if b.Commit == commit {
			got++
		}
	}
	if got != want {
		f.t.Fatalf("commit %.7s has %d builds, want %d", commit, got, want)
	}
}

func (f *followed) wantStatus(commit string, want forge.State) {
	f.t.Helper()
	if got := f.repo.Status(commit, "paas/shop"); got.State != want {
		f.t.Fatalf("commit %.7s has status %+v, want %s", commit, got, want)
	}
}

func TestSourceTriesEachCommitOnce(t *testing.T) {
	t.Parallel()
	f := followSource(newHost(t))
	good := f.push(forgetest.Files{"Procfile": "web: ok 2\n"})
	f.awaitCommit(good, cluster.CommitDeployed)
	f.wantStatus(good, forge.Success)
	f.images.renew("newer")
	if res, err := f.client.Rebuild(t.Context(), "shop", api.Rebuild{}, nil); err != nil || res.Release != 3 {
		t.Fatalf("rebuild: %+v, %v", res, err)
	}
	if _, err := f.client.Rollback(t.Context(), "shop", api.Rollback{To: 1}); err != nil {
		t.Fatal(err)
	}
	f.await("the rollback serves", func() bool { return f.app().Current == 4 })
	f.settle()
	f.wantBuilds(good, 2)

	broken := f.push(forgetest.Files{"build": "fail"})
	f.awaitCommit(broken, cluster.CommitFailed)
	f.wantStatus(broken, forge.Failure)
	f.settle()
	f.wantBuilds(broken, 1)

	if _, err := f.client.UpdateSource(t.Context(), "shop", api.SourceUpdate{Paused: true}); err != nil {
		t.Fatal(err)
	}
	fixed := f.push(forgetest.Files{"build": "", "Procfile": "web: ok fixed\n"}) // the image that was rolled back would be held
	f.settle()
	f.wantBuilds(fixed, 0)
	if _, err := f.client.UpdateSource(t.Context(), "shop", api.SourceUpdate{}); err != nil {
		t.Fatal(err)
	}
	f.awaitCommit(fixed, cluster.CommitDeployed)
	if err := f.client.RemoveSource(t.Context(), "shop"); err != nil {
		t.Fatal(err)
	}
	f.await("the webhook is deleted", func() bool { return len(f.repo.Hooks()) == 0 })
	wantKind(t, f.deliver(f.host, f.hook.Secret, nil), cluster.KindNotFound, "hook")
}

func TestSourceWaitsForNamedChecks(t *testing.T) {
	t.Parallel()
	f := followSource(newHost(t))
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
	f := followSource(newHost(t))
	f.forge.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusUnauthorized)
		return true
	})
	commit := f.push(forgetest.Files{"a": "1"})
	f.await("an event reports it", func() bool {
		events, _ := f.client.Events(t.Context(), "shop", 10)
		return slices.ContainsFunc(events, func(e cluster.Event) bool { return e.Action == "source.error" })
	})
	if s, err := f.client.Source(t.Context(), "shop"); err != nil || s.Activity.Error.Code != "source_access" {
		t.Fatalf("got %+v, %v", s, err)
	}
	f.forge.Intercept(nil)
	if s, err := f.client.CheckSource(t.Context(), "shop"); err != nil || s.Activity.Head != commit {
		t.Fatalf("got %+v, %v", s, err)
	}
	f.awaitCommit(commit, cluster.CommitDeployed)
}

func TestSourceSkipsAMarkedCommitButNotTheOneBeforeIt(t *testing.T) {
	t.Parallel()
	f := followSource(newHost(t))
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
