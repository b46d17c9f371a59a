//go:build slow

package integration

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

const fileWithDirectory = `
services:
  web: {image: app, volumes: ["music:/music"]}
volumes:
  music: {driver_opts: {type: none, o: bind, device: /mnt/big/music}}
`

func withOffer(h *servertest.Host) *servertest.Host {
	h.Agent.Disk.Offer("/mnt/big")
	servertest.PassTime(5 * time.Second)
	return h
}

func moveToDisk(h *servertest.Host, app cluster.AppName, name cluster.VolumeName, disk string) {
	h.T.Helper()
	h.Must(servertest.ErrorOf(h.Client.CopyVolume(h.T.Context(), app, name, api.CopyVolume{Action: api.CopyMove, Name: "old", Disk: disk}, nil)))
	servertest.PassTime(5 * time.Second) // its replica starts again
}

func TestAcceptingALossDoesNotReplaceAnExistingDirectory(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := withOffer(servertest.NewHost(t))
		h.Apply(fileWithDirectory)
		h.Agent.Disk.With(func() { h.Agent.Disk.Held[0].Content = cluster.ContentLost })
		servertest.PassTime(5 * time.Second)
		_, err := h.Client.AcceptVolumeLoss(t.Context(), "shop-web", "music", api.AcceptVolumeLoss{Confirm: "music"})
		servertest.WantText(t, fmt.Sprint(err), "never replaces")
	})
}

func TestAFileStillAppliesAfterItsDirectoryWasMoved(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := withOffer(servertest.NewHost(t))
		h.Apply(fileWithDirectory)
		moveToDisk(h, "shop-web", "music", cluster.DefaultDisk)
		h.WantPlan(fileWithDirectory, "stays on the default disk")
		h.Apply(fileWithDirectory)
	})
}

func TestAnUpgradeSaysThatItLeavesTheOfferedDisk(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, output := withOffer(servertest.NewLinkedBlog(t)), ""
		moveToDisk(h, "db", h.Server.Store.State().LookupApp("db").Service.Volume(), "/mnt/big")
		h.Must(servertest.ErrorOf(h.Client.UpgradeService(t.Context(), "db", api.UpgradeService{Action: api.UpgradeBegin, Version: "18"},
			func(p api.Progress) { output += p.Text })))
		servertest.WantText(t, output, "db-18 is created on the default disk")
	})
}

func TestAnOrphanOnAShareIsNotDestroyedUnderItsVolume(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, data, other := servertest.WithTwoNodes(t, "web: ok\n")
		held := slices.Clone(h.Agent.Disk.Heartbeat().Volumes.Held)
		held[0].DockerName, held[0].Location.Disk = "record", "/mnt/nas"
		other.Agent.Disk.With(func() { other.Agent.Disk.Held = held })
		awaitOrphans(h, data.ID)
		servertest.WantKind(t, h.Client.DestroyOrphanedVolume(t.Context(), data.ID, "", data.ID), cluster.KindConflict, "volume_used")
	})
}
