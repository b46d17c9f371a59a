//go:build e2e && delivery

package e2e

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"paas/cluster"
)

// TestBenchDeliveryHookToBuild reports the time from sending a webhook delivery to the start of the build. That includes
// listing the branches, fetching the commit and unpacking it. The target is 1 s.
func TestBenchDeliveryHookToBuild(t *testing.T) {
	d := newDelivery(t)
	setup := d.follow("shop", d.shop.URL, "--no-hook")
	d.awaitCommit("shop", d.shop.Head("main"), cluster.CommitDeployed)
	var took []time.Duration
	for version := 2; len(took) < 10; version++ {
		commit := d.shop.Push("main", siteVersion(version))
		sent := time.Now()
		if status := d.deliver(setup.HookURL, setup.HookSecret.Reveal()); status != http.StatusAccepted {
			t.Fatalf("the delivery got %d", status)
		}
		d.awaitCommit("shop", commit, cluster.CommitDeployed)
		if wait := d.buildsOf("shop", commit)[0].CreatedAt.Sub(sent); wait > 0 { // else a poll was first
			took = append(took, wait.Round(time.Millisecond))
		}
	}
	slices.Sort(took)
	t.Logf("webhook to start of build: median %v, min %v, max %v of %d pushes (target 1s)",
		took[len(took)/2], took[0], took[len(took)-1], len(took))
}
