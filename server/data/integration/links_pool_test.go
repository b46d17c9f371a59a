package integration

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestALinkKeepsItsPoolUntilItIsTurnedOff(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.Agent.Disk.With(func() { h.Agent.Disk.Dump = "empty" }) // makes the stub run database scripts
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		for _, db := range []api.CreateService{{Name: "plain", Kind: "postgres"}, {Name: "cache", Kind: "valkey"},
			{Name: "db", Kind: "postgres", Extensions: []string{"pgbouncer"}}, {Name: "copy", Kind: "postgres", Extensions: []string{"pool"}}} {
			db.Plan = "tiny"
			h.Must(servertest.ErrorOf(h.Client.CreateService(ctx, db, nil)))
		}
		link := func(in api.CreateLink, wants ...string) {
			t.Helper()
			h.Change(h.Client.Link(ctx, "blog", in))
			config := h.ConfigOf("blog")
			servertest.WantText(t, config["DATABASE_URL"]+" "+config["QUEUE_DATABASE_URL"], wants...)
			if l, _ := h.Server.Store.State().LookupApp("blog").LinkTo(in.To); l.Pool != strings.Contains(config["DATABASE_URL"], ":6432/") {
				t.Errorf("the link is %+v, unlike its URL", l)
			}
		}
		e := servertest.WantKind(t, servertest.ErrorOf(h.Client.Link(ctx, "blog", api.CreateLink{To: "plain", Pool: new(true)})), cluster.KindConflict, "link")
		servertest.WantText(t, e.Hint, "paas databases upgrade plain --extensions pgbouncer")
		servertest.WantKind(t, servertest.ErrorOf(h.Client.Link(ctx, "blog", api.CreateLink{To: "cache", Pool: new(true)})), cluster.KindInvalid, "link")
		if links := h.Server.Store.State().LookupApp("blog").Links; len(links) > 0 {
			t.Errorf("a refused link was made: %v", links)
		}

		link(api.CreateLink{To: "db", Databases: []string{"queue"}}, "@db.internal:5432/app ")
		h.Change(h.Client.ChangeConfig(ctx, "blog", servertest.Assignments("QUEUE_DATABASE_URL="+h.ConfigOf("blog")["QUEUE_DATABASE_URL"]+"?pool=3")))
		link(api.CreateLink{To: "db", Pool: new(true)}, "@db.internal:6432/app ", "@db.internal:6432/app_queue?pool=3")
		link(api.CreateLink{To: "db"}, "@db.internal:6432/app ")
		h.Change(h.Client.Rollback(ctx, "blog", api.Rollback{}))
		link(api.CreateLink{To: "db", Databases: []string{"cable"}}, "@db.internal:6432/app ", "@db.internal:6432/app_queue?pool=3")
		link(api.CreateLink{To: "copy", Replace: true}, "@copy.internal:6432/app ")
		link(api.CreateLink{To: "copy", Pool: new(false)}, "@copy.internal:5432/app ")
	})
}

func TestApplyKeepsAPoolAsLongAsTheLinkHasAVariable(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Agent.Disk.With(func() { h.Agent.Disk.Dump = "empty" })
		apply := func(web, variable string, pooled bool) {
			t.Helper()
			h.Apply(`services:
  db: {x-paas: {managed: {kind: postgres, plan: tiny, extensions: [pgbouncer]}}}
  web: {image: web, command: ok, ` + web + "}")
			url := h.ConfigOf("shop-web")[variable]
			if l, _ := h.Server.Store.State().LookupApp("shop-web").LinkTo("shop-db"); l.Pool != pooled || strings.Contains(url, ":6432/") != pooled {
				t.Errorf("with %s, the link is %+v, and its URL is %s", web, l, url)
			}
		}
		apply("depends_on: [db]", "DATABASE_URL", false)
		h.Change(h.Client.Link(t.Context(), "shop-web", api.CreateLink{To: "shop-db", Pool: new(true)}))
		apply("depends_on: [db]", "DATABASE_URL", true)
		apply("x-paas: {links: {db: STORE_URL}}", "STORE_URL", true)
		apply(`depends_on: [db], environment: {DATABASE_URL: "postgres://app@shop-db.internal/app"}`, "DATABASE_URL", false)
	})
}
