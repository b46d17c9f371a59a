package server

import (
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestReleasedClientsDoNotWaitForTheRetryOfALink(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithDatabases(t), t.Context()
		h.apply("services:\n" + committedDatabase)
		for version, waits := range map[string]bool{"1f2dbb25": false, "f9b2008f": true} {
			app := cluster.AppName("blog-" + version)
			h.createApp(app)
			if _, _, err := h.deploy(app, procfile("web: crash 1\n")); err == nil {
				t.Fatal("the first release has not failed")
			}
			client := h.newClient(api.ClientConfig{Token: cluster.Redacted(h.agentToken(h.client, "")), Version: version})
			res, err := client.Link(ctx, app, api.CreateLink{To: "shop-db"})
			if h.must(err); (res.Deployment != "") != waits || h.latestOf(app) != 2 {
				t.Errorf("%s got %+v, and the latest release is %s", version, res, h.latestOf(app))
			}
		}
	})
}
