package server

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/scripts/await"
	"paas/server/forge"
	"paas/server/forge/forgetest"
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
	fixed := f.push(forgetest.Files{"build": ""})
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

func TestSourceRepeatsAnInterruptedBuildButNotItsRollout(t *testing.T) {
	t.Parallel()
	f := followSource(newHost(t))
	f.images.building = make(chan string, 2)
	commit := f.push(forgetest.Files{"build": "wait"})
	await.Receive(t, "the first build", f.images.building)
	f.restart()
	await.Receive(t, "the second build", f.images.building)
	for b := range f.server.Store.State().Builds("shop") {
		if !b.State.Ended() {
			if err := f.client.CancelBuild(t.Context(), "shop", b.ID); err != nil {
				t.Fatal(err)
			}
		}
	}
	f.awaitCommit(commit, cluster.CommitFailed)

	commit = f.push(forgetest.Files{"build": "", "Procfile": "web: boot gate\n"})
	f.await("the rollout starts", func() bool { return f.app().Latest == 2 })
	f.restart()
	f.agent.release("gate")
	f.awaitCommit(commit, cluster.CommitDeployed)
	f.wantBuilds(commit, 1)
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

func TestHangingForgeDelaysNoOtherDeploy(t *testing.T) {
	t.Parallel()
	f := followSource(newHost(t))
	lib := f.forge.Project("team/lib").Commit("main", forgetest.Files{"a": "1"})
	hanging := make(chan struct{}, 1)
	f.forge.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if !strings.Contains(r.URL.Path, "/lib.git/") {
			return false
		}
		hanging <- struct{}{}
		<-r.Context().Done()
		return true
	})
	f.push(forgetest.Files{"lib": forgetest.Submodule(lib), ".gitmodules": "[submodule \"a\"]\npath = lib\nurl = ../lib.git\n"})
	await.Receive(t, "the fetch hangs", hanging)
	f.mustDeploy("shop", map[string]string{"Procfile": "web: ok direct\n"})
	f.stop() // before the forge, which waits for its requests
}

func TestLargeDeliveryReachesTheLeaderThroughAFollower(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 2)
	leader, others := g.leader()
	f, via := followSource(g[leader]), g[others[0]]
	commit, body := f.repo.Commit("main", forgetest.Files{"a": "1"}), make([]byte, 25<<20+1)
	wantKind(t, f.deliver(via, "wrong", nil), cluster.KindUnauthenticated, "hook_signature")
	if e, ok := errors.AsType[*cluster.Error](f.deliver(via, f.hook.Secret, body)); !ok || !strings.Contains(e.Message, "too large") {
		t.Errorf("a delivery above the limit: %#v", e)
	}
	if err := f.deliver(via, f.hook.Secret, body[1:]); err != nil {
		t.Fatal(err)
	}
	f.awaitCommit(commit, cluster.CommitDeployed)
	if _, err := via.client.Rebuild(t.Context(), "shop", api.Rebuild{}, nil); err != nil {
		t.Fatal(err)
	}
}
