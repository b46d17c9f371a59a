package server

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// left is a host of g that runs and is not at.
func (g group) left(at int) *host {
	for i, h := range g {
		if i != at && h.stop != nil {
			return h
		}
	}
	return nil
}

func TestOnlyAResumableBuildOutlivesItsLeaderAndAllLogsDo(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		g := newGroup(t, 3)
		for _, h := range g {
			h.images.building = make(chan string, 1)
		}
		first, _ := g.leader()
		g[first].createApp("blog")
		done := g[first].mustDeploy("blog", procfile("web: ok\n")).Build
		g.await("all servers have the log", func() bool {
			for _, h := range g {
				if _, err := os.Stat(filepath.Join(h.dir, "builds", string(done)+".log")); err != nil {
					return false
				}
			}
			return true
		})
		go func() { // it is cut off
			_, _ = g[first].client.DeploySource(t.Context(), "blog", api.DeploySource{Archive: sourceArchive(t, map[string]string{"Procfile": "web: ok\n", "build": "wait"})}, func(api.Progress) {})
		}()
		<-g[first].images.building
		var id cluster.BuildID
		for b := range g[first].server.Store.State().Builds("blog") {
			id = b.ID
		}
		silent, err := g[first].server.Store.Propose(t.Context(), command.StartBuild{By: control.Platform(), App: "blog", Node: g[first].server.Self})
		if err != nil {
			t.Fatal(err)
		}
		g[first].stop()
		h := g.left(first)
		g.await("the next leader has taken over", func() bool {
			b, err := h.server.Store.State().Build(silent.Build)
			other, err2 := h.server.Store.State().Build(id)
			return err == nil && err2 == nil && b.State == cluster.BuildFailed && b.Failure == "the server that ran the build lost leadership" && other.Resumes == 1
		})
		var text bytes.Buffer
		if err := h.client.BuildLog(t.Context(), "blog", done, &text); err != nil {
			t.Fatal(err)
		}
		contains(t, text.String(), "compiling blog")
		g[first].start()
		g.await("the build runs again", func() bool { return slices.ContainsFunc(g, func(h *host) bool { return len(h.images.building) > 0 }) })
		passTime(time.Second)
		if err := h.client.CancelBuild(t.Context(), "blog", id); err != nil {
			t.Fatal(err)
		}
		g.await("the log of the build that was cut off", func() bool {
			text.Reset()
			return h.client.BuildLog(t.Context(), "blog", id, &text) == nil && text.Len() > 0
		})
		contains(t, text.String(), "compiling blog")
	})
}

// TestReleaseCommandRunsOncePerCluster: a new leader that finds it begun fails the
// deployment, whatever became of it.
func TestReleaseCommandRunsOncePerCluster(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		g := newGroup(t, 3)
		first, _ := g.leader()
		g[first].createApp("blog")
		g[first].mustDeploy("blog", procfile("web: ok\n"))
		go func() { // it is cut off
			_, _, _ = g[first].deploy("blog", procfile("web: ok\nrelease: hang\n"))
		}()
		ran := func() (n int) {
			for _, h := range g {
				n += h.agent.ran()
			}
			return n
		}
		g.await("the command runs", func() bool { return ran() == 1 })
		g[first].stop()
		h := g.left(first)
		var x *cluster.Deployment
		g.await("the deployment ends", func() bool {
			for x = range h.server.Store.State().Deployments("blog") {
			}
			return x != nil && x.Release == 2 && x.State.Ended() // a follower may still be at v1
		})
		if x.State != cluster.DeploymentFailed || x.Failure.Code != "release.interrupted" || ran() != 1 {
			t.Errorf("deployment %s: %+v; the command ran %d times", x.State, x.Failure, ran())
		}
		app, err := h.client.App(t.Context(), "blog")
		if err != nil || app.Current != 1 {
			t.Errorf("serves %+v, %v", app, err)
		}
		if res := h.mustDeploy("blog", procfile("web: ok\nrelease: ok\n")); res.Release != 3 {
			t.Errorf("then: %+v", res)
		}
	})
}
