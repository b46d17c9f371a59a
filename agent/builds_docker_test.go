//go:build docker

package agent

import (
	"os"
	"slices"
	"testing"

	"github.com/docker/docker/api/types/network"
	"github.com/google/nftables"

	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
)

// TestDockerFirewallHoldsForBuildsWhereNoAppsRun: a server without apps builds images all
// the same.
func TestDockerFirewallHoldsForBuildsWhereNoAppsRun(t *testing.T) {
	if os.Geteuid() != 0 {
		fixture.Missing(t, "only root may write netfilter tables")
	}
	h := newHost(t)
	_, me := identities(t)
	_, stop := runAgent(t, Config{Dir: t.TempDir(), Node: always(me), Cluster: h.cluster, Builds: true, Servers: []string{"127.0.0.1:1"}})
	defer stop()
	await.True(t, "a wall around build steps", func() bool {
		c, err := nftables.New()
		if err != nil {
			return false
		}
		all, err := c.ListChains()
		return err == nil && slices.ContainsFunc(all, func(c *nftables.Chain) bool {
			return c.Table.Name == "paas_"+string(h.cluster[:8]) && c.Name == "builds_to_host"
		})
	})
	// Docker would finish an interrupted request for the network after the purge, and leave it behind.
	await.True(t, "the cluster's network", func() bool {
		_, err := h.client.NetworkInspect(t.Context(), "paas-"+string(h.cluster[:8]), network.InspectOptions{})
		return err == nil
	})
}
