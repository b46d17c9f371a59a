package integration

import (
	"slices"
	"testing"
	"time"

	"paas/api"
	"paas/server/servertest"
)

func TestDiskUseByAppCoversAgentsAndOfferedDirectories(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, data, other := servertest.WithTwoNodes(t, "web: ok\n")
		agent := string(other.Agent.Node.ID)
		h.Agent.Disk.Write(data.ID, "12345")
		h.Agent.Disk.Offer("/mnt/big")
		servertest.PassTime(5 * time.Second)
		for _, c := range []struct {
			move       api.CopyVolume
			node, kind string
		}{
			{api.CopyVolume{Name: "first", Disk: "/mnt/big"}, h.Name, "volumes in /mnt/big"},
			{api.CopyVolume{Name: "second", Node: agent}, agent, "volumes"},
		} {
			c.move.Action = api.CopyMove
			h.Must(servertest.ErrorOf(h.Client.CopyVolume(t.Context(), "blog", "data", c.move, nil)))
			usage, err := h.Client.DiskUsage(t.Context(), c.node)
			h.Must(err)
			if usage.Problem != "" || len(usage.Apps) != 1 || usage.Apps[0].VolumeBytes != 5 ||
				!slices.ContainsFunc(usage.Uses, func(u api.DiskUse) bool { return u.Kind == c.kind && u.Bytes == 5 }) {
				t.Errorf("%s has %+v", c.node, usage)
			}
		}
	})
}
