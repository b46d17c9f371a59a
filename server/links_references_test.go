package server

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// newLinkedBlog returns a host with the Postgres databases db and copy, and the app blog, which is linked to db.
func newLinkedBlog(t *testing.T) *host {
	h := newHostWithDatabases(t)
	h.createApp("blog")
	h.mustDeploy("blog", procfile("web: ok\n"))
	for _, name := range []cluster.AppName{"db", "copy"} {
		h.must(errorOf(h.client.CreateService(t.Context(), api.CreateService{Name: name, Kind: "postgres", Plan: "tiny"}, nil)))
	}
	h.change(h.client.Link(t.Context(), "blog", api.CreateLink{To: "db", Databases: []string{"queue"}}))
	return h
}

// printedLogin returns the URL of a database, and its parts as the variables of libpq.
func (h *host) printedLogin(db cluster.AppName) (whole string, parts []string) {
	h.t.Helper()
	printed, err := h.client.ServiceURL(h.t.Context(), db)
	h.must(err)
	u, err := url.Parse(printed.URL)
	h.must(err)
	password, _ := u.User.Password()
	return printed.URL, []string{"PGHOST=" + u.Hostname(), "PGUSER=" + u.User.Username(), "PGPASSWORD=" + password}
}

func (h *host) wantLoginOf(app, db cluster.AppName) {
	h.t.Helper()
	whole, parts := h.printedLogin(db)
	h.wantConfig(app, append(parts, "DATABASE_URL="+whole, "DIRECT_URL="+whole)...)
}

func (h *host) appInfo(name cluster.AppName) *api.AppInfo {
	h.t.Helper()
	info, err := h.client.App(h.t.Context(), name)
	h.must(err)
	return info
}

func TestAllVariablesStayOnOneDatabase(t *testing.T) {
	for _, how := range []string{"written", "pasted", "stored by an older version"} {
		t.Run(how, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				h, ctx := newLinkedBlog(t), t.Context()
				whole, parts := h.printedLogin("db")
				switch parts = append(parts, "DIRECT_URL="+whole); how {
				case "written":
					h.configure("blog", "DIRECT_URL:=${db.direct_url}", "PGHOST:=${db.host}", "PGUSER:=${db.user}", "PGPASSWORD:=${db.password}")
				case "pasted":
					h.configure("blog", parts...)
				default:
					sealed, err := h.server.Seal(h.server.Store.State().KeyOf("blog"), assignments(parts...).Set)
					h.must(err)
					out, err := h.server.Store.Propose(ctx, command.ChangeConfig{By: control.Platform(), App: "blog", Set: sealed})
					h.change(&api.DeployResult{App: "blog", Deployment: out.Deployment}, err)
				}
				first := h.latestOf("blog")
				if res, err := h.client.ChangeConfig(ctx, "blog", assignments(parts...)); err != nil || res.Release != 0 {
					t.Errorf("the same values again: %+v, %v", res, err)
				}
				h.must(errorOf(h.client.RotatePassword(ctx, "db", nil)))
				h.wantLoginOf("blog", "db")
				h.change(h.client.Rollback(ctx, "blog", api.Rollback{To: first}))
				h.wantLoginOf("blog", "db")
				h.change(h.client.Link(ctx, "blog", api.CreateLink{To: "copy", Replace: true}))
				h.wantLoginOf("blog", "copy")
				h.change(h.client.Rollback(ctx, "blog", api.Rollback{To: first}))
				h.must(errorOf(h.client.Unlink(ctx, "blog", "db")))
				h.wantLoginOf("blog", "copy")
				h.wantConfig("blog", "QUEUE_DATABASE_URL="+h.configOf("blog")["DATABASE_URL"]+"_queue")
			})
		})
	}
}

func TestTemplatesReferToLinkedDatabases(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newLinkedBlog(t), t.Context()
		h.configure("blog", "db.port=own", "A:=$$${db.host}/${db.queue.name}", "B:=$$${db.user}:${db.port}")
		h.wantConfig("blog", "A=$db.internal/app_queue", "B=$app:own")
		for fragment, value := range map[string]string{"no link": "${copy.password}", "no part": "${db.pasword}",
			"no additional": "${db.cable.url}", "more than": strings.Repeat("${db.url}", cluster.MaxLinkReferences+1)} {
			h.wantError(errorOf(h.client.ChangeConfig(ctx, "blog", assignments("C:="+value))), cluster.KindInvalid, fragment)
		}
		h.must(errorOf(h.client.RotatePassword(ctx, "db", nil)))
		h.wantConfig("blog", "B=$app2:own")
		if list, err := h.client.Config(ctx, "blog"); err != nil || !slices.Equal(list.Keys[0].Links, []string{"db.host", "db.queue.name"}) {
			t.Errorf("%+v, %v", list, err)
		}
	})
}

func TestARotationChangesOnlyTheUsersOfItsDatabase(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newLinkedBlog(t), t.Context()
		_, parts := h.printedLogin("db")
		h.configure("blog", parts...)
		h.configure("blog", "PGHOST=db.example.org", "PGPASSWORD=external")
		h.must(errorOf(h.client.RotatePassword(ctx, "db", nil)))
		h.wantConfig("blog", "PGUSER=app")
		h.configure("blog", "SECRET:=${db.password}")
		contains(t, fmt.Sprint(errorOf(h.client.RotatePassword(ctx, "db", nil))), "no variable refers to its user")
		h.configure("blog", "WHO:=${db.user}", "SECRET:=${db.password}")
		h.must(errorOf(h.client.RotatePassword(ctx, "db", nil)))
	})
}

const separateLoginFile = `services:
  db: {x-paas: {managed: {kind: postgres, plan: tiny}}}
  other: {x-paas: {managed: {kind: postgres, plan: tiny}}}
  web:
    image: web
    command: ok
    depends_on: [db]
    environment: {PGHOST: $SERVICE_DATABASE_HOST_DB, PGUSER: $SERVICE_DATABASE_USER_DB, PGPASSWORD: $SERVICE_DATABASE_PASSWORD_DB}
    configs: [{source: settings, target: /etc/settings}, {source: host, target: /etc/host}]
configs:
  settings: {content: "define( 'DB_PASSWORD', 'external' );"}
  host: {content: $SERVICE_DATABASE_HOST_DB}
`

func TestTheDatabaseVariablesOfAServiceAreReferences(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithDatabases(t), t.Context()
		h.apply(separateLoginFile)
		h.configure("shop-web", "DIRECT_URL:=${db.direct_url}", "BOTH:=${db.user}@${PGHOST}")
		h.must(errorOf(h.client.RotatePassword(ctx, "shop-db", nil)))
		h.change(h.client.Rollback(ctx, "shop-web", api.Rollback{}))
		h.wantLoginOf("shop-web", "shop-db")
		latest := h.latestOf("shop-web")
		if h.apply(separateLoginFile); h.latestOf("shop-web") != latest {
			t.Error("the same file made a release")
		}
		plan := h.clone(api.CloneProject{From: "shop", Environment: "qa", Inherit: []string{"BOTH"}})
		if !slices.Equal(plan.Omitted, []string{"/etc/settings"}) || len(h.currentRelease("shop-qa-web").Files) != 1 {
			t.Errorf("the clone omits %v", plan.Omitted)
		}
		h.wantLoginOf("shop-qa-web", "shop-qa-db")
		h.wantConfig("shop-qa-web", "BOTH=app@shop-qa-db.internal")
	})
}

func TestALinkOfAProjectGivesNoRightToThePassword(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithDatabases(t), t.Context()
		h.apply(separateLoginFile)
		token, err := h.client.CreateToken(ctx, api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop-web"}})
		h.must(err)
		developer := h.as(string(token.Text))
		h.change(developer.ChangeConfig(ctx, "shop-web", assignments("A:=${db.url}", "B:=${other.host}")))
		for _, part := range []string{"url", "direct_url", "password"} {
			if _, err := developer.ChangeConfig(ctx, "shop-web", assignments("C:=${other."+part+"}")); cluster.KindOf(err) != cluster.KindForbidden {
				t.Errorf("%s: %v", part, err)
			}
		}
	})
}

func TestALinkListsOnlyTheVariablesThatLeadToIt(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newLinkedBlog(t), t.Context()
		h.configure("blog", "DATABASE_URL=postgres://db.example.org/app", "DIRECT_URL:=${db.direct_url}")
		if got := h.appInfo("blog").Links[0].Variables(); !slices.Equal(got, []string{"QUEUE_DATABASE_URL"}) {
			t.Errorf("the link has %v", got)
		}
		p, err := h.client.Preview(ctx, "blog", api.PreviewRequest{Unlink: "db"})
		h.must(err)
		contains(t, fmt.Sprint(p.Changes, p.Warnings), "remove link db", "remove env QUEUE_DATABASE_URL", "still refers to it in DIRECT_URL")
		h.change(h.client.Unlink(ctx, "blog", "db"))
		h.wantConfig("blog", "DATABASE_URL=postgres://db.example.org/app", "-QUEUE_DATABASE_URL")
		h.must(errorOf(h.client.RotatePassword(ctx, "db", nil)))
		h.change(h.client.Link(ctx, "blog", api.CreateLink{To: "db", Replace: true}))
		h.wantConfig("blog", "DIRECT_URL="+h.configOf("blog")["DATABASE_URL"])
	})
}

const twoLinksFile = `services:
  db: {x-paas: {managed: {kind: postgres, plan: tiny}}}
  api: {image: api, command: ok, ports: ["3000"]}
  web: {image: web, command: ok, x-paas: {links: {db: STORE, api: API}}}
`

func TestALinkListsTheVariableOfAnInterruptedApply(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		h.apply(twoLinksFile)
		want := fmt.Sprint(h.appInfo("shop-web").Links)
		h.must(errorOf(h.server.Store.Propose(t.Context(), command.JoinProject{By: control.Platform(), App: "shop-web",
			Member: *h.server.Store.State().LookupApp("shop-web").Project, Variables: map[cluster.AppName]string{"shop-db": "", "shop-api": ""}})))
		contains(t, fmt.Sprint(h.appInfo("shop-web").Links), want, "STORE", "API")
	})
}

func TestARollbackUndoesNoUnlink(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithDatabases(t), t.Context()
		h.apply(twoLinksFile)
		h.change(h.client.Unlink(ctx, "shop-web", "shop-db"))
		h.change(h.client.Unlink(ctx, "shop-web", "shop-api"))
		h.change(h.client.Rollback(ctx, "shop-web", api.Rollback{To: 1}))
		h.wantConfig("shop-web", "-STORE", "-API")
	})
}

func TestTheDatabaseThatAnUpgradeLeavesNamesItsSuccessor(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newLinkedBlog(t), t.Context()
		for _, step := range []api.UpgradeService{{Action: api.UpgradeBegin, Version: "18"}, {Action: api.UpgradeSwitch}, {Action: api.UpgradeFinish}} {
			h.must(errorOf(h.client.UpgradeService(ctx, "db", step, nil)))
		}
		contains(t, fmt.Sprint(h.appInfo("db").Warnings), "the current data is in db-18")
		whole, _ := h.printedLogin("db-18")
		h.configure("blog", "DIRECT_URL="+whole)
		h.wantConfig("blog", "DIRECT_URL="+h.configOf("blog")["DATABASE_URL"])
		if warnings := fmt.Sprint(h.appInfo("blog").Warnings); strings.Contains(warnings, "left over") {
			t.Error(warnings)
		}
	})
}

func TestAReferenceFollowsAnApplyToAnotherDatabase(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		h.apply(separateLoginFile)
		h.configure("shop-web", "DIRECT_URL:=${db.direct_url}")
		file := h.translate(strings.NewReplacer("[db]", "[other]", "_DB", "_OTHER").Replace(separateLoginFile))
		file.MoveData = true
		h.must(errorOf(h.client.PrepareProject(t.Context(), file, nil)))
		web := file.Services[slices.IndexFunc(file.Services, func(s api.ProjectService) bool { return s.Name == "web" })]
		h.must(errorOf(h.client.ApplyService(t.Context(), "shop-web",
			api.ApplyService{Project: file.Name, Service: web, IfRelease: h.latestOf("shop-web"), MoveData: true}, nil)))
		h.wantLoginOf("shop-web", "shop-other")
	})
}

func TestALiteralUserInAFileFollowsItsPassword(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, file := newHostWithDatabases(t), strings.Replace(separateLoginFile, "$SERVICE_DATABASE_USER_DB", "app", 1)
		h.apply(file)
		h.must(errorOf(h.client.RotatePassword(t.Context(), "shop-db", nil)))
		h.apply(file)
		h.wantConfig("shop-web", "PGUSER=app2")
	})
}
