package integration

import (
	"context"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestADetachedPromotionKeepsItsReleaseAcrossARestart(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("staging")
		h.CreateApp("live")
		h.MustDeploy("staging", servertest.Procfile("web: ok first\n"))
		want := h.CurrentRelease("staging").Processes["web"].Command
		go func() { _, _, _ = h.Deploy("live", servertest.Procfile("web: boot gate\n")) }() // the restart ends this request
		h.Await("a rollout makes the promotion wait", func() bool { return h.Agent.Running("live") == 1 })

		ctx, cancel := context.WithCancelCause(t.Context())
		defer cancel(nil)
		var task cluster.TaskID
		_, _ = h.Client.Promote(ctx, "live", api.Promote{From: "staging"}, func(p api.Progress) {
			task = p.Task
			cancel(api.ErrDetached)
		})
		servertest.PassTime(time.Second)
		h.MustDeploy("staging", servertest.Procfile("web: ok second\n"))
		if h.LatestOf("live") != 1 {
			t.Fatal("the promotion has not waited")
		}
		h.Restart()
		h.Agent.OpenGate("gate")
		h.WantTask(task, cluster.TaskSucceeded)
		if got := h.CurrentRelease("live").Processes["web"].Command; !slices.Equal(got, want) {
			t.Errorf("live runs %q, want %q", got, want)
		}
	})
}
