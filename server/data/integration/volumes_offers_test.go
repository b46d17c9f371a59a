//go:build slow

package integration

import (
	"fmt"
	"strings"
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

func TestAnImageUpdateBacksUpADirectoryThatHasScheduledBackups(t *testing.T) {
	for _, scheduled := range []bool{false, true} {
		servertest.RunInBubble(t, fmt.Sprint("scheduled ", scheduled), func(t *testing.T) {
			h := withOffer(servertest.NewHostWithTags(t))
			h.Apply(strings.Replace(fileWithDirectory, "image: app", `image: "web:1.0.0"`, 1))
			if scheduled {
				h.Must(servertest.ErrorOf(h.Client.BackUp(t.Context(), "shop-web", "music", api.BackUp{Action: api.BackUpOn}, nil)))
			}
			h.Registry.With(func() { h.Registry.Patches = []int{2} })
			window := time.Now().UTC().Add(2 * time.Minute).Format("4 15 * * *")
			h.Must(servertest.ErrorOf(h.Client.SetUpdatePolicy(t.Context(), "shop-web",
				cluster.UpdateSettings{Policy: cluster.UpdatesPatch, Schedule: window})))
			servertest.PassTime(4 * time.Minute)
			tasks, err := h.Client.RecentTasks(t.Context())
			h.Must(err)
			task, err := h.Client.Task(t.Context(), tasks[len(tasks)-1].ID)
			h.Must(err)
			output := fmt.Sprint(task.Output)
			if task.State != cluster.TaskSucceeded || strings.Contains(output, "Backing up volume music") != scheduled ||
				strings.Contains(output, "/mnt/big/music is not backed up") == scheduled {
				t.Errorf("the task has %s: %s", task.State, output)
			}
		})
	}
}
