package sharing_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestSharedVariablesReachEachAppInOneRelease(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.AdoptedShop()
		h.Configure("web", "LEVEL=own")
		h.Must(h.Share("shop", "LEVEL=info", "REGION=eu", "HOST:=${REGION}.example.com"))
		h.WantConfig("api", "LEVEL=info", "HOST=eu.example.com")
		h.WantConfig("web", "LEVEL=own", "HOST=eu.example.com")
		if h.LatestOf("api") != 2 || h.LatestOf("db") != 1 || h.Agent.Env("api", "web.1")["HOST"] != "eu.example.com" {
			t.Errorf("api is at %s with %v, and db at %s", h.LatestOf("api"), h.Agent.Env("api", "web.1"), h.LatestOf("db"))
		}
		h.Configure("web", "-LEVEL", "REGION=us")
		h.WantConfig("web", "LEVEL=info", "HOST=us.example.com")
		h.WantError(servertest.ErrorOf(h.Client.ChangeConfig(ctx, "web", servertest.Assignments("-LEVEL"))), cluster.KindConflict, "shared variable")
		h.WantError(h.Share("shop", "-REGION"), cluster.KindInvalid, "HOST needs REGION")

		h.Change(h.Client.Rollback(ctx, "api", api.Rollback{To: 1}))
		h.Restart()
		servertest.PassTime(time.Hour)
		if info, err := h.Client.App(ctx, "api"); err != nil || info.Latest != 3 || !slices.Equal(info.Outdated, []string{"HOST", "LEVEL", "REGION"}) {
			t.Errorf("after a rollback: %+v, %v", info, err)
		}
		h.Must(h.Share("shop", "-LEVEL"))
		h.WantConfig("api", "REGION=eu", "-LEVEL")

		h.Must(servertest.ErrorOf(h.Client.CreateApp(ctx, api.CreateApp{Name: "later", Project: "shop"})))
		servertest.PassTime(time.Second)
		h.WantConfig("later", "REGION=eu")
		h.Must(servertest.ErrorOf(h.Client.UpdateProject(ctx, "shop", api.UpdateProject{Remove: "api"})))
		h.Must(h.Share("shop", "REGION=asia"))
		h.WantConfig("api", "REGION=eu")
	})
}

func TestSharedVariablesStopAtTheFirstFailure(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply(`services: {a: {image: "a:1", depends_on: [b]}, b: {image: "b:1"}}`)
		h.Agent.Mu.Lock()
		h.Agent.Crashing = []string{"shop-b v2"}
		h.Agent.Mu.Unlock()
		if err := h.Share("shop", "MODE=bad"); cluster.KindOf(err) != cluster.KindRolloutFailed {
			t.Fatal(err)
		}
		servertest.PassTime(time.Hour)
		info, err := h.Client.Project(t.Context(), "shop")
		if err != nil || info.HaltedAt != "shop-b" || h.LatestOf("shop-a") != 1 || h.LatestOf("shop-b") != 2 {
			t.Fatalf("%+v, %v", info, err)
		}
		h.WantNoChanges(`services: {a: {image: "a:1", depends_on: [b]}, b: {image: "b:1"}}`)
		h.Must(h.Share("shop", "MODE=bad")) // the same value again
		h.WantConfig("shop-a", "MODE=bad")

		h.Apply(`services: {a: {image: "a:1", environment: {MODE: bad, COPY: "${MODE}"}}, b: {image: "b:1"}, c: {image: "c:1"}}`)
		h.WantConfig("shop-a", "COPY=bad")
		h.WantConfig("shop-c", "MODE=bad")
		if h.LatestOf("shop-c") != 1 {
			t.Errorf("a new service needed %d releases", h.LatestOf("shop-c"))
		}
		h.Must(h.Share("shop", "-MODE"))
		h.WantConfig("shop-a", "MODE=bad")
		h.WantConfig("shop-c", "-MODE")
	})
}

func TestAReferenceFollowsItsVariable(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.AdoptedShop()
		h.Configure("web", "LITERAL=${REDIS_URL}", "QUEUE:=${REDIS_URL}/1?$$")
		before := h.ConfigOf("web")["REDIS_URL"]
		h.Must(servertest.ErrorOf(h.Client.RotatePassword(ctx, "db", nil)))
		now := h.ConfigOf("web")["REDIS_URL"]
		h.WantConfig("web", "LITERAL=${REDIS_URL}", "QUEUE="+now+"/1?$")
		if now == before {
			t.Error("the password is the same")
		}
		h.WantError(servertest.ErrorOf(h.Client.Unlink(ctx, "web", "db")), cluster.KindInvalid, "QUEUE needs REDIS_URL")
		big := "BIG=" + strings.Repeat("x", cluster.MaxConfigValueBytes/2+1)
		for fragment, words := range map[string][]string{"cycle": {"A:=${B}", "B:=${A}"}, "needs NONE": {"A:=${NONE}"},
			"has the form": {"A:=${"}, "has no": {"A:=x"}, "too large": {big, "A:=${BIG}${BIG}"}} {
			h.WantError(servertest.ErrorOf(h.Client.ChangeConfig(ctx, "web", servertest.Assignments(words...))), cluster.KindInvalid, fragment)
		}
	})
}

func TestAProjectRoleCoversFutureAppsButNotProtectedSecrets(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.AdoptedShop()
		h.CreateApp("other")
		ann := h.Invite(api.CreateUser{Name: "ann", Apps: map[cluster.AppName]cluster.Role{"other": cluster.RoleDeveloper}})
		if all, err := ann.Projects(ctx); err != nil || len(all) != 0 {
			t.Errorf("without a role: %+v, %v", all, err)
		}
		h.Must(servertest.ErrorOf(h.Client.SetProjectAccess(ctx, "shop", "ann", api.SetAccess{Role: cluster.RoleDeveloper})))
		h.Must(servertest.ErrorOf(ann.CreateApp(ctx, api.CreateApp{Name: "shop-admin", Project: "shop"})))
		h.Must(servertest.ErrorOf(ann.ConfigValues(ctx, "web")))
		h.Must(ann.ChangeProjectConfig(ctx, "shop", servertest.Assignments("A=1")))
		h.WantError(servertest.ErrorOf(ann.CreateApp(ctx, api.CreateApp{Name: "bank", Project: "shop"})), cluster.KindForbidden, "does not begin")
		h.WantError(servertest.ErrorOf(ann.UpdateProject(ctx, "shop", api.UpdateProject{Add: []cluster.AppName{"other"}})), cluster.KindForbidden, "owner")
		h.WantError(h.Client.RemoveAccess(ctx, "web", "ann"), cluster.KindConflict, "role in project shop")

		h.Must(servertest.ErrorOf(h.Client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
		for _, err := range []error{servertest.ErrorOf(ann.ConfigValues(ctx, "web")), servertest.ErrorOf(ann.ConfigValue(ctx, "shop-admin", "A")),
			servertest.ErrorOf(ann.ProjectConfigValues(ctx, "shop")), servertest.ErrorOf(ann.Link(ctx, "other", api.CreateLink{To: "db"})),
			servertest.ErrorOf(ann.StartRun(ctx, "web", api.StartRun{Command: []string{"env"}})),
			servertest.ErrorOf(ann.PlanClone(ctx, api.CloneProject{From: "shop", Environment: "mine", CopyData: true}))} {
			h.WantError(err, cluster.KindForbidden, "protected")
		}
		h.WantError(servertest.ErrorOf(ann.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(false)})), cluster.KindForbidden, "operator")
		h.Must(ann.Restart(ctx, "web", api.Restart{}))
		h.WantError(h.Client.DestroyProject(ctx, "shop", "shop", false), cluster.KindConflict, "protected")

		h.Must(h.Client.RemoveProjectAccess(ctx, "shop", "ann"))
		h.WantError(servertest.ErrorOf(ann.App(ctx, "web")), cluster.KindForbidden, "")
	})
}

func TestDestroyingAProjectKeepsItsDataUnlessAsked(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		volumes := func() int {
			servertest.PassTime(time.Minute)
			return len(slices.DeleteFunc(slices.Collect(h.Server.Store.State().Volumes()), func(v *cluster.Volume) bool { return v.Destroyed }))
		}
		h.Apply(servertest.ShopFile)
		secret := h.ConfigOf("shop-web")["SECRET"]
		h.CreateApp("blog")
		h.Change(h.Client.Link(ctx, "blog", api.CreateLink{To: "shop-web"}))
		h.WantError(h.Client.DestroyProject(ctx, "shop", "shop", true), cluster.KindConflict, "blog is linked")
		h.Change(h.Client.Unlink(ctx, "blog", "shop-web"))
		h.WantError(h.Client.DestroyProject(ctx, "shop", "shp", true), cluster.KindInvalid, "does not match")
		h.Must(h.Client.DestroyProject(ctx, "shop", "shop", false))
		if all, err := h.Client.Projects(ctx); err != nil || len(all) != 0 || volumes() != 1 {
			t.Fatalf("%+v, %v; %d volumes", all, err, volumes())
		}
		h.Apply(servertest.ShopFile)
		h.WantConfig("shop-web", "SECRET="+secret)
		h.Must(h.Client.DestroyProject(ctx, "shop", "shop", true))
		if volumes() != 0 {
			t.Errorf("%d volumes are left", volumes())
		}
	})
}
