//go:build delivery

package integration

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

func TestDeliveryRepeatsAnInterruptedBuildButNotItsRollout(t *testing.T) {
	t.Parallel()
	f := followSource(servertest.NewHost(t))
	f.Images.Building = make(chan string, 2)
	commit := f.push(forgetest.Files{"build": "wait"})
	await.Receive(t, "the first build", f.Images.Building)
	f.Restart()
	await.Receive(t, "the second build", f.Images.Building)
	for b := range f.Server.Store.State().Builds("shop") {
		if !b.State.Ended() {
			if err := f.Client.CancelBuild(t.Context(), "shop", b.ID); err != nil {
				t.Fatal(err)
			}
		}
	}
	f.awaitCommit(commit, cluster.CommitFailed)

	commit = f.push(forgetest.Files{"build": "", "Procfile": "web: boot gate\n"})
	f.Await("the rollout starts", func() bool { return f.app().Latest == 2 })
	f.Restart()
	f.Agent.OpenGate("gate")
	f.awaitCommit(commit, cluster.CommitDeployed)
	f.wantBuilds(commit, 1)
}

func TestDeliveryFromAHangingForgeDelaysNoOtherDeploy(t *testing.T) {
	t.Parallel()
	f := followSource(servertest.NewHost(t))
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
	f.MustDeploy("shop", map[string]string{"Procfile": "web: ok direct\n"})
	f.Stop() // before the forge, which waits for its requests
}

func TestDeliveryOf25MBReachesTheLeaderThroughAFollower(t *testing.T) {
	t.Parallel()
	g := servertest.NewGroup(t, 2)
	leader, others := g.Leader()
	f, via := followSource(g[leader]), g[others[0]]
	commit, body := f.repo.Commit("main", forgetest.Files{"a": "1"}), make([]byte, 25<<20+1)
	servertest.WantKind(t, f.deliver(via, "wrong", nil), cluster.KindUnauthenticated, "hook_signature")
	if e, ok := errors.AsType[*cluster.Error](f.deliver(via, f.hook.Secret, body)); !ok || !strings.Contains(e.Message, "too large") {
		t.Errorf("a delivery above the limit: %#v", e)
	}
	if err := f.deliver(via, f.hook.Secret, body[1:]); err != nil {
		t.Fatal(err)
	}
	f.awaitCommit(commit, cluster.CommitDeployed)
	if _, err := via.Client.Rebuild(t.Context(), "shop", api.Rebuild{}, nil); err != nil {
		t.Fatal(err)
	}
}

func TestDeliveryOfUnwatchedFilesKeepsARollback(t *testing.T) {
	t.Parallel()
	f := followSource(servertest.NewHost(t))
	good := f.push(forgetest.Files{"paas.toml": "[build]\nwatch = ['app']\n", "app": "good"})
	f.awaitCommit(good, cluster.CommitDeployed)
	f.awaitCommit(f.push(forgetest.Files{"app": "bad"}), cluster.CommitDeployed)
	res, err := f.Client.Rollback(t.Context(), "shop", api.Rollback{})
	if err == nil {
		err = f.Client.WatchDeployment(t.Context(), "shop", res.Deployment, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"one", "two"} {
		f.awaitCommit(f.push(forgetest.Files{"other": text}), cluster.CommitSkipped)
	}
	f.awaitCommit(f.push(forgetest.Files{"app": "fixed"}), cluster.CommitDeployed)
}

func TestDeliveryOfASkippedRevertResolvesAFailedBuild(t *testing.T) {
	t.Parallel()
	f := followSource(servertest.NewHost(t))
	f.awaitCommit(f.push(forgetest.Files{"paas.toml": "[build]\nwatch = ['build']\n", "build": "ok"}), cluster.CommitDeployed)
	f.awaitCommit(f.push(forgetest.Files{"build": "fail"}), cluster.CommitFailed)
	f.awaitCommit(f.push(forgetest.Files{"build": "ok"}), cluster.CommitSkipped)
	if app, err := f.Client.App(t.Context(), "shop"); err != nil || app.Status() != api.AppIsHealthy {
		t.Errorf("%+v, %v", app, err)
	}
}
