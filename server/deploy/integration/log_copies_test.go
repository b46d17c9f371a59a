//go:build slow

package integration

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store"
	"paas/store/command"
)

func TestOnlyAResumableBuildOutlivesItsLeaderAndAllLogsDo(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		g := servertest.NewGroup(t, 3)
		for _, h := range g {
			h.Images.Building = make(chan string, 1)
		}
		first, _ := g.Leader()
		g[first].CreateApp("blog")
		done := g[first].MustDeploy("blog", servertest.Procfile("web: ok\n")).Build
		g.Await("all servers have the log", func() bool {
			for _, h := range g {
				if _, err := os.Stat(filepath.Join(h.Dir, "builds", string(done)+".log")); err != nil {
					return false
				}
			}
			return true
		})
		go func() { // it is cut off
			_, _ = g[first].Client.DeploySource(t.Context(), "blog", api.DeploySource{Archive: servertest.SourceArchive(t, map[string]string{"Procfile": "web: ok\n", "build": "wait"})}, func(api.Progress) {})
		}()
		<-g[first].Images.Building
		var id cluster.BuildID
		for b := range g[first].Server.Store.State().Builds("blog") {
			id = b.ID
		}
		silent, err := g[first].Server.Store.Propose(t.Context(), command.StartBuild{By: control.Platform(), App: "blog", Node: g[first].Server.Self})
		if err != nil {
			t.Fatal(err)
		}
		g[first].Stop()
		h := g.Left(first)
		g.Await("the next leader has taken over", func() bool {
			b, err := h.Server.Store.State().Build(silent.Build)
			other, err2 := h.Server.Store.State().Build(id)
			return err == nil && err2 == nil && b.State == cluster.BuildFailed && b.Failure == "the server that ran the build lost leadership" && other.Resumes == 1
		})
		var text bytes.Buffer
		if err := h.Client.BuildLog(t.Context(), "blog", done, &text); err != nil {
			t.Fatal(err)
		}
		servertest.WantText(t, text.String(), "compiling blog")
		g[first].Start()
		g.Await("the build runs again", func() bool {
			return slices.ContainsFunc(g, func(h *servertest.Host) bool { return len(h.Images.Building) > 0 })
		})
		servertest.PassTime(time.Second)
		if err := h.Client.CancelBuild(t.Context(), "blog", id); err != nil {
			t.Fatal(err)
		}
		g.Await("the log of the build that was cut off", func() bool {
			text.Reset()
			return h.Client.BuildLog(t.Context(), "blog", id, &text) == nil && text.Len() > 0
		})
		servertest.WantText(t, text.String(), "compiling blog")
	})
}

// TestReleaseCommandRunsOncePerCluster: a new leader that finds it begun fails the
// deployment, whatever became of it.
func TestReleaseCommandRunsOncePerCluster(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		g := servertest.NewGroup(t, 3)
		first, _ := g.Leader()
		g[first].CreateApp("blog")
		g[first].MustDeploy("blog", servertest.Procfile("web: ok\n"))
		go func() { // it is cut off
			_, _, _ = g[first].Deploy("blog", servertest.Procfile("web: ok\nrelease: hang\n"))
		}()
		ran := func() (n int) {
			for _, h := range g {
				n += h.Agent.Ran()
			}
			return n
		}
		g.Await("the command runs", func() bool { return ran() == 1 })
		g[first].Stop()
		h := g.Left(first)
		var x *cluster.Deployment
		g.Await("the deployment ends", func() bool {
			for x = range h.Server.Store.State().Deployments("blog") {
			}
			return x != nil && x.Release == 2 && x.State.Ended() // a follower may still be at v1
		})
		if x.State != cluster.DeploymentFailed || x.Failure.Code != "release.interrupted" || ran() != 1 {
			t.Errorf("deployment %s: %+v; the command ran %d times", x.State, x.Failure, ran())
		}
		app, err := h.Client.App(t.Context(), "blog")
		if err != nil || app.Current != 1 {
			t.Errorf("serves %+v, %v", app, err)
		}
		if res := h.MustDeploy("blog", servertest.Procfile("web: ok\nrelease: ok\n")); res.Release != 3 {
			t.Errorf("then: %+v", res)
		}
	})
}

func TestTheSuccessOfAReleaseCommandOutlastsAFailedProposal(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.MakeHost(t, nil)
		var refused atomic.Bool
		h.Proposing = func(_ *store.Store, c command.Command) error {
			apply, _ := c.(command.ApplyPlan)
			for _, update := range apply.Plan.Deployments {
				if update.State == cluster.DeploymentRolling && h.Agent.Ran() > 0 && !refused.Swap(true) {
					return context.DeadlineExceeded
				}
			}
			return nil
		}
		h.Start()
		h.Login()
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\nrelease: ok\n"))
		if !refused.Load() {
			t.Error("no proposal has failed")
		}
		if ran := h.Agent.Ran(); ran != 1 {
			t.Errorf("the command ran %d times", ran)
		}
	})
}
