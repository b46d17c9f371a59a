package integration

import (
	"fmt"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestALinkTakesTheRoleOnBothApps(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.CreateApp("shop")
		token, err := h.Client.CreateToken(t.Context(),
			api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"blog"}})
		if err != nil {
			t.Fatal(err)
		}
		for _, to := range []cluster.AppName{"shop", "missing"} { // the response does not reveal which apps exist
			if _, err := h.As(string(token.Text)).Link(t.Context(), "blog", api.CreateLink{To: to}); cluster.KindOf(err) != cluster.KindForbidden {
				t.Errorf("a link to %s: %v", to, err)
			}
		}
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		for _, want := range []cluster.ReleaseVersion{2, 0} { // repeating the link creates no release
			if res, err := h.Client.Link(t.Context(), "blog", api.CreateLink{To: "shop"}); err != nil || res.Release != want {
				t.Fatalf("got %+v, %v; want release %d", res, err, want)
			}
		}
	})
}

func TestAnUnlinkBringsInTheSharedValueInItsOwnRelease(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewSharingBlog(t), t.Context()
		other, _ := h.PrintedLogin("copy")
		h.Must(h.Share("shop", "DATABASE_URL="+other))
		p, err := h.Client.Preview(ctx, "blog", api.PreviewRequest{Unlink: "db"})
		h.Must(err)
		servertest.WantText(t, fmt.Sprint(p.Effects.Texts()), "moves DATABASE_URL of blog from database db to database copy")
		h.Change(h.Client.Unlink(ctx, "blog", "db"))
		h.WantConfig("blog", "DATABASE_URL="+other, "-QUEUE_DATABASE_URL")
	})
}

func TestReleasedClientsDoNotWaitForTheRetryOfALink(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.Apply("services:\n" + servertest.CommittedDatabase)
		for version, waits := range map[string]bool{"1f2dbb25": false, "f9b2008f": true} {
			app := cluster.AppName("blog-" + version)
			h.CreateApp(app)
			if _, _, err := h.Deploy(app, servertest.Procfile("web: crash 1\n")); err == nil {
				t.Fatal("the first release has not failed")
			}
			client := h.NewClient(api.ClientConfig{Token: cluster.Redacted(h.AgentToken(h.Client, "")), Version: version})
			res, err := client.Link(ctx, app, api.CreateLink{To: "shop-db"})
			h.Must(err)
			if (res.Deployment != "") != waits || h.LatestOf(app) != 2 {
				t.Errorf("%s got %+v, and the latest release is %s", version, res, h.LatestOf(app))
			}
		}
	})
}
