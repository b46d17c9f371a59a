package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func appInfo(h *servertest.Host, name cluster.AppName) *api.AppInfo {
	h.T.Helper()
	info, err := h.Client.App(h.T.Context(), name)
	h.Must(err)
	return info
}

func TestAllVariablesStayOnOneDatabase(t *testing.T) {
	for _, how := range []string{"written", "pasted", "stored by an older version"} {
		t.Run(how, func(t *testing.T) {
			servertest.InBubble(t, func(t *testing.T) {
				h, ctx := servertest.NewLinkedBlog(t), t.Context()
				whole, parts := h.PrintedLogin("db")
				parts = append(parts, "DIRECT_URL="+whole)
				switch how {
				case "written":
					h.Configure("blog", "DIRECT_URL:=${db.direct_url}", "PGHOST:=${db.host}", "PGUSER:=${db.user}", "PGPASSWORD:=${db.password}")
				case "pasted":
					h.Configure("blog", parts...)
				default:
					sealed, err := h.Server.Seal(h.Server.Store.State().KeyOf("blog"), servertest.Assignments(parts...).Set)
					h.Must(err)
					out, err := h.Server.Store.Propose(ctx, command.ChangeConfig{By: control.Platform(), App: "blog", Set: sealed})
					h.Change(&api.DeployResult{App: "blog", Deployment: out.Deployment}, err)
				}
				first := h.LatestOf("blog")
				if res, err := h.Client.ChangeConfig(ctx, "blog", servertest.Assignments(parts...)); err != nil || res.Release != 0 {
					t.Errorf("the same values again: %+v, %v", res, err)
				}
				h.Must(servertest.ErrorOf(h.Client.RotatePassword(ctx, "db", nil)))
				h.WantLoginOf("blog", "db")
				h.Change(h.Client.Rollback(ctx, "blog", api.Rollback{To: first}))
				h.WantLoginOf("blog", "db")
				h.Change(h.Client.Link(ctx, "blog", api.CreateLink{To: "copy", Replace: true}))
				h.WantLoginOf("blog", "copy")
				h.Change(h.Client.Rollback(ctx, "blog", api.Rollback{To: first}))
				h.Must(servertest.ErrorOf(h.Client.Unlink(ctx, "blog", "db")))
				h.WantLoginOf("blog", "copy")
				h.WantConfig("blog", "QUEUE_DATABASE_URL="+h.ConfigOf("blog")["DATABASE_URL"]+"_queue")
			})
		})
	}
}

func TestTemplatesReferToLinkedDatabases(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewLinkedBlog(t), t.Context()
		h.Configure("blog", "db.port=own", "A:=$$${db.host}/${db.queue.name}", "B:=$$${db.user}:${db.port}")
		h.WantConfig("blog", "A=$db.internal/app_queue", "B=$app:own")
		for fragment, value := range map[string]string{"no link": "${copy.password}", "no part": "${db.pasword}",
			"no additional": "${db.cable.url}", "more than": strings.Repeat("${db.url}", cluster.MaxLinkReferences+1)} {
			h.WantError(servertest.ErrorOf(h.Client.ChangeConfig(ctx, "blog", servertest.Assignments("C:="+value))), cluster.KindInvalid, fragment)
		}
		h.Must(servertest.ErrorOf(h.Client.RotatePassword(ctx, "db", nil)))
		h.WantConfig("blog", "B=$app2:own")
		if list, err := h.Client.Config(ctx, "blog"); err != nil || !slices.Equal(list.Keys[0].Links, []string{"db.host", "db.queue.name"}) {
			t.Errorf("%+v, %v", list, err)
		}
	})
}

func TestARotationChangesOnlyTheUsersOfItsDatabase(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewLinkedBlog(t), t.Context()
		_, parts := h.PrintedLogin("db")
		h.Configure("blog", parts...)
		h.Configure("blog", "PGHOST=db.example.org", "PGPASSWORD=external")
		h.Must(servertest.ErrorOf(h.Client.RotatePassword(ctx, "db", nil)))
		h.WantConfig("blog", "PGUSER=app")
		h.Configure("blog", "SECRET:=${db.password}")
		servertest.WantText(t, fmt.Sprint(servertest.ErrorOf(h.Client.RotatePassword(ctx, "db", nil))), "no variable refers to its user")
		h.Configure("blog", "WHO:=${db.user}", "SECRET:=${db.password}")
		h.Must(servertest.ErrorOf(h.Client.RotatePassword(ctx, "db", nil)))
	})
}

func TestTheDatabaseVariablesOfAServiceAreReferences(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.Apply(servertest.SeparateLoginFile)
		h.Configure("shop-web", "DIRECT_URL:=${db.direct_url}", "BOTH:=${db.user}@${PGHOST}")
		h.Must(servertest.ErrorOf(h.Client.RotatePassword(ctx, "shop-db", nil)))
		h.Change(h.Client.Rollback(ctx, "shop-web", api.Rollback{}))
		h.WantLoginOf("shop-web", "shop-db")
		latest := h.LatestOf("shop-web")
		h.Apply(servertest.SeparateLoginFile)
		if h.LatestOf("shop-web") != latest {
			t.Error("the same file made a release")
		}
		plan := h.CloneProject(api.CloneProject{From: "shop", Environment: "qa", Inherit: []string{"BOTH"}})
		if !slices.Equal(plan.Omitted, []string{"/etc/settings"}) || len(h.CurrentRelease("shop-qa-web").Files) != 1 {
			t.Errorf("the clone omits %v", plan.Omitted)
		}
		h.WantLoginOf("shop-qa-web", "shop-qa-db")
		h.WantConfig("shop-qa-web", "BOTH=app@shop-qa-db.internal")
	})
}

func TestALinkOfAProjectGivesNoRightToThePassword(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.Apply(servertest.SeparateLoginFile)
		token, err := h.Client.CreateToken(ctx, api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop-web"}})
		h.Must(err)
		developer := h.As(string(token.Text))
		h.Change(developer.ChangeConfig(ctx, "shop-web", servertest.Assignments("A:=${db.url}", "B:=${other.host}")))
		for _, part := range []string{"url", "direct_url", "password"} {
			if _, err := developer.ChangeConfig(ctx, "shop-web", servertest.Assignments("C:=${other."+part+"}")); cluster.KindOf(err) != cluster.KindForbidden {
				t.Errorf("%s: %v", part, err)
			}
		}
	})
}

func TestALinkListsOnlyTheVariablesThatLeadToIt(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewLinkedBlog(t), t.Context()
		h.Configure("blog", "DATABASE_URL=postgres://db.example.org/app", "DIRECT_URL:=${db.direct_url}")
		if got := appInfo(h, "blog").Links[0].Variables(); !slices.Equal(got, []string{"QUEUE_DATABASE_URL"}) {
			t.Errorf("the link has %v", got)
		}
		p, err := h.Client.Preview(ctx, "blog", api.PreviewRequest{Unlink: "db"})
		h.Must(err)
		servertest.WantText(t, fmt.Sprint(p.Changes, p.Warnings), "remove link db", "remove env QUEUE_DATABASE_URL", "still refers to it in DIRECT_URL")
		h.Change(h.Client.Unlink(ctx, "blog", "db"))
		h.WantConfig("blog", "DATABASE_URL=postgres://db.example.org/app", "-QUEUE_DATABASE_URL")
		h.Must(servertest.ErrorOf(h.Client.RotatePassword(ctx, "db", nil)))
		h.Change(h.Client.Link(ctx, "blog", api.CreateLink{To: "db", Replace: true}))
		h.WantConfig("blog", "DIRECT_URL="+h.ConfigOf("blog")["DATABASE_URL"])
	})
}

const twoLinksFile = `services:
  db: {x-paas: {managed: {kind: postgres, plan: tiny}}}
  api: {image: api, command: ok, ports: ["3000"]}
  web: {image: web, command: ok, x-paas: {links: {db: STORE, api: API}}}
`

func TestALinkListsTheVariableOfAnInterruptedApply(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply(twoLinksFile)
		want := fmt.Sprint(appInfo(h, "shop-web").Links)
		h.Must(servertest.ErrorOf(h.Server.Store.Propose(t.Context(), command.JoinProject{By: control.Platform(), App: "shop-web",
			Member: *h.Server.Store.State().LookupApp("shop-web").Project, Variables: map[cluster.AppName]string{"shop-db": "", "shop-api": ""}})))
		servertest.WantText(t, fmt.Sprint(appInfo(h, "shop-web").Links), want, "STORE", "API")
	})
}

func TestARollbackUndoesNoUnlink(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithDatabases(t), t.Context()
		h.Apply(twoLinksFile)
		h.Change(h.Client.Unlink(ctx, "shop-web", "shop-db"))
		h.Change(h.Client.Unlink(ctx, "shop-web", "shop-api"))
		h.Change(h.Client.Rollback(ctx, "shop-web", api.Rollback{To: 1}))
		h.WantConfig("shop-web", "-STORE", "-API")
	})
}

func TestTheDatabaseThatAnUpgradeLeavesNamesItsSuccessor(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewLinkedBlog(t), t.Context()
		for _, step := range []api.UpgradeService{{Action: api.UpgradeBegin, Version: "18"}, {Action: api.UpgradeSwitch}, {Action: api.UpgradeFinish}} {
			h.Must(servertest.ErrorOf(h.Client.UpgradeService(ctx, "db", step, nil)))
		}
		servertest.WantText(t, fmt.Sprint(appInfo(h, "db").Warnings), "the current data is in db-18")
		whole, _ := h.PrintedLogin("db-18")
		h.Configure("blog", "DIRECT_URL="+whole)
		h.WantConfig("blog", "DIRECT_URL="+h.ConfigOf("blog")["DATABASE_URL"])
		if warnings := fmt.Sprint(appInfo(h, "blog").Warnings); strings.Contains(warnings, "left over") {
			t.Error(warnings)
		}
	})
}

func TestAReferenceFollowsAnApplyToAnotherDatabase(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply(servertest.SeparateLoginFile)
		h.Configure("shop-web", "DIRECT_URL:=${db.direct_url}")
		file := h.Translate(strings.NewReplacer("[db]", "[other]", "_DB", "_OTHER").Replace(servertest.SeparateLoginFile))
		file.MoveData = true
		h.Must(servertest.ErrorOf(h.Client.PrepareProject(t.Context(), file, nil)))
		web := file.Services[slices.IndexFunc(file.Services, func(s api.ProjectService) bool { return s.Name == "web" })]
		h.Must(servertest.ErrorOf(h.Client.ApplyService(t.Context(), "shop-web",
			api.ApplyService{Project: file.Name, Service: web, IfRelease: h.LatestOf("shop-web"), MoveData: true}, nil)))
		h.WantLoginOf("shop-web", "shop-other")
	})
}

func TestALiteralUserInAFileFollowsItsPassword(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, file := servertest.NewHostWithDatabases(t), strings.Replace(servertest.SeparateLoginFile, "$SERVICE_DATABASE_USER_DB", "app", 1)
		h.Apply(file)
		h.Must(servertest.ErrorOf(h.Client.RotatePassword(t.Context(), "shop-db", nil)))
		h.Apply(file)
		h.WantConfig("shop-web", "PGUSER=app2")
	})
}
