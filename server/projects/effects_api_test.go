package projects_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/project"
	"paas/project/compose"
	"paas/server/servertest"
)

func TestWhatCommandsHaveSetSurvivesInAProjectAndItsClone(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithTags(t), t.Context()
		const file = `services: {web: {image: "app:1", ports: ["80"], environment: {LEVEL: info, OLD: x}, x-paas: {traffic: {rate: 100/s}}}}`
		h.Apply(file)
		h.Must(servertest.ErrorOf(h.Client.ChangeTraffic(ctx, "shop-web", api.ChangeTraffic{Allow: &[]string{"192.0.2.0/24"}})))
		h.Configure("shop-web", "API_KEY=x", "LEVEL=debug")
		h.CloneProject(api.CloneProject{From: "shop", Environment: "staging", Inherit: []string{"*"}})
		for _, name := range []cluster.ProjectName{"shop", "shop-staging"} {
			named := "name: " + string(name) + "\n" + file
			if plan, _ := h.Plan(h.Translate(named)); plan.Effects.OfKind(effect.Resets) == nil {
				t.Errorf("the plan of %s does not mention that it resets LEVEL: %v", name, plan.Effects)
			}
			h.Apply(strings.Replace(named, "LEVEL: info, OLD: x", "", 1))
			h.WantConfig(name.AppName("web"), "API_KEY=x", "LEVEL=debug", "-OLD")
			h.WantAllowlist(name.AppName("web"), "192.0.2.0/24")
		}
	})
}

func TestASettingMovesFromTheFileToACommand(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.Apply(`services: {web: {image: app, ports: ["80"], environment: {KEY: same}, x-paas: {traffic: {allow: [192.0.2.0/24]}}}}`)
		h.Must(servertest.ErrorOf(h.Client.ChangeTraffic(ctx, "shop-web", api.ChangeTraffic{Allow: &[]string{"192.0.2.0/24"}})))
		h.Must(servertest.ErrorOf(h.Client.ChangeConfig(ctx, "shop-web", servertest.Assignments("KEY=same"))))
		if h.LatestOf("shop-web") != 1 {
			t.Error("the same value has made a release")
		}
		h.Apply(`services: {web: {image: app, ports: ["80"]}}`)
		h.WantConfig("shop-web", "KEY=same")
		h.WantAllowlist("shop-web", "192.0.2.0/24")
	})
}

func TestAnApplyRestoresTheRestrictionsOfItsFile(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		const file = `services: {web: {image: app, ports: ["80"], x-paas: {traffic: {allow: [192.0.2.0/24]}}}}`
		h.Apply(file)
		h.Must(servertest.ErrorOf(h.Client.ChangeTraffic(t.Context(), "shop-web", api.ChangeTraffic{Allow: &[]string{}})))
		h.Apply(file)
		h.WantAllowlist("shop-web", "192.0.2.0/24")
		h.WantNoChanges(file)
	})
}

func TestARenamedServiceOpensTheDataOfAClosedOne(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		const file = "services:\n  web: {image: app, ports: ['80'], depends_on: [db]}\n" + servertest.CommittedDatabase
		h.Apply(file)
		h.Must(servertest.ErrorOf(h.Client.ChangeTraffic(t.Context(), "shop-web", api.ChangeTraffic{SignIn: new(true)})))
		renamed, _ := h.Plan(h.Translate(strings.Replace(file, "web:", "site:", 1)))
		if added, _ := h.Plan(h.Translate(file + "  docs: {image: app, ports: ['80']}")); renamed.Effects.OfKind(effect.Opens) == nil || added.Effects != nil {
			t.Errorf("a renamed service has the effects %v, and an unrelated one %v", renamed.Effects, added.Effects)
		}
	})
}

func TestAnotherSharedVariableDoesNotUndoTheRollbackOfADatabase(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		const one, two = "URL=postgres://one.example.com/db", "URL=postgres://two.example.com/db"
		h.Apply("services: {web: {image: app}}")
		h.Must(cmp.Or(h.Share("shop", one), h.Share("shop", two)))
		h.Change(h.Client.Rollback(t.Context(), "shop-web", api.Rollback{MoveData: true}))
		h.WantError(h.Share("shop", "OTHER=1"), cluster.KindConflict, "moves URL")
		h.WantConfig("shop-web", one)
		h.Must(cmp.Or(h.Share("shop", two), h.Share("shop", "OTHER=1")))
		h.WantConfig("shop-web", two, "OTHER=1")
	})
}

func TestAnAgentOpensNothingAndKeepsVariables(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithTags(t), t.Context()
		const public = `services: {web: {image: "app:1", ports: ["80"]}}`
		h.Apply(public)
		h.Apply(`services: {web: {image: "app:1"}}`)
		h.Configure("shop-web", "LATER=1", "URL=postgres://a.example.com/db")
		agent := h.As(h.AgentToken(h.Client, cluster.RestrictionAgent))
		h.WantError(servertest.ErrorOf(agent.Rollback(ctx, "shop-web", api.Rollback{To: 1, MoveData: true})), cluster.KindForbidden, "makes shop-web public")
		if plan, err := agent.PlanProject(ctx, h.Translate(public)); err != nil || !strings.Contains(fmt.Sprint(plan.Refusals), "makes shop-web public") {
			t.Errorf("the plan of an agent: %+v, %v", plan, err)
		}
		h.WantError(servertest.ErrorOf(agent.ChangeConfig(ctx, "shop-web", servertest.Assignments("URL=postgres://b.example.com/db"))), cluster.KindForbidden, "moves URL")
		h.Change(agent.Rollback(ctx, "shop-web", api.Rollback{To: 2}))
		h.WantConfig("shop-web", "LATER=1")
		p, err := h.Client.Preview(ctx, "shop-web", api.PreviewRequest{Rollback: &api.Rollback{To: 1}})
		h.Must(err)
		if p.Effects.OfKind(effect.Opens) == nil || p.Moves != nil {
			t.Errorf("the preview of a user has the effects %v and the moves %v", p.Effects, p.Moves)
		}
		res, err := h.Client.Rollback(ctx, "shop-web", api.Rollback{To: 1})
		h.Change(res, err)
		if !strings.HasPrefix(res.URL, "http") {
			t.Errorf("the service is public, but its address is %s", res.URL)
		}
	})
}

func TestAnEnvironmentReachesItsParentsDataOnlyAfterAConfirmation(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithTags(t)
		h.CreateApp("main")
		const link, url = "x-paas: {links: {main: MAIN_URL}}", `environment: {URL: "postgres://db.example.com/shop"}`
		h.Apply(`services: {web: {image: "app:1", ` + link + ", " + url + "}}")
		h.CloneProject(api.CloneProject{From: "shop", Environment: "staging"})
		for _, key := range []string{link, url} {
			p := h.Translate("name: shop-staging\nservices: {web: {image: 'app:1', " + key + "}}")
			servertest.WantKind(t, h.ApplySteps(p, 9), cluster.KindConflict, "data_move")
			p.MoveData = true
			h.Must(servertest.ErrorOf(h.Client.PrepareProject(t.Context(), p, nil)))
		}
		h.Apply("name: shop-staging\nservices: {web: {image: 'app:2', " + link + "}}") // the link is not new any more
	})
}

func TestAPromotionRepeatsAFailedMigrationAndKeepsANewerImage(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithTags(t)
		file := func(name, code, exit, search string) string {
			return fmt.Sprintf(`name: %s
services:
  migrate: {image: "app:%s", command: exit %s}
  web: {image: "app:%[2]s", ports: ["80"], depends_on: {migrate: {condition: service_completed_successfully}}}
  indexer: {image: "search:%[4]s"}
  search: {image: "search:%[4]s", volumes: ["index:/index"]}`, name, code, exit, search)
		}
		h.Apply(file("shop", "1", "0", "1.0.1"))
		h.CloneProject(api.CloneProject{From: "shop", Environment: "staging"})
		h.Apply(file("shop-staging", "2", "0", "1.0.0"))
		servertest.WantKind(t, h.ApplySteps(h.Translate(file("shop", "1", "1", "1.0.1")), 9), cluster.KindRolloutFailed, "job_failed")
		in := api.PromoteProject{From: "shop-staging", To: "shop"}
		for range 2 {
			plan, err := h.Client.PlanPromotion(t.Context(), in)
			h.Must(err)
			if plan.Releases()["search"]+plan.Releases()["indexer"] != 0 {
				t.Error("the promotion downgrades search")
			}
			chosen := api.PromoteProject{From: in.From, To: in.To, Releases: plan.Releases()}
			servertest.WantKind(t, h.RunTask(h.Client, api.TaskStep{PromoteProject: &chosen}), cluster.KindRolloutFailed, "job_failed")
		}
		p, err := h.Client.Preview(t.Context(), "shop-web", api.PreviewRequest{Promote: &api.Promote{From: "shop-staging-web"}})
		h.Must(err)
		if h.CurrentRelease("shop-web").Prebuilt != "app:1" || p.Effects.OfKind(effect.SkipsMigration) == nil {
			t.Errorf("web runs %s, and promoting it alone has the effects %v", h.CurrentRelease("shop-web").Prebuilt, p.Effects)
		}
	})
}

func TestProtectionCoversDataAndLeftovers(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithTags(t), t.Context()
		const file = "services:\n  web: {image: 'app:1', depends_on: [db], volumes: ['data:/data']}\n" + servertest.CommittedDatabase
		h.Apply(file + "  old: {image: 'app:1', volumes: ['left:/data']}")
		h.Must(h.Client.DestroyApp(ctx, "shop-old", "shop-old"))
		h.Await("the app is gone", func() bool { return h.Server.Store.State().LookupApp("shop-old") == nil })
		h.Must(servertest.ErrorOf(h.Client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
		owner, dev := h.Client, h.Invite(api.CreateUser{Name: "dev", Role: cluster.RoleDeveloper})
		h.Client = dev
		h.Apply(strings.Replace(file, "app:1", "app:2", 1))
		h.Must(h.Share("shop", "QUEUE_HOST=db"))
		h.WantError(h.Share("shop", "QUEUE_HOST=elsewhere"), cluster.KindForbidden, "protected")
		h.Configure("shop-web", "A=1")
		h.Must(servertest.ErrorOf(dev.BackUp(ctx, "shop-web", "data", api.BackUp{Action: api.BackUpNow}, nil)))
		h.Must(servertest.ErrorOf(dev.BackUp(ctx, "shop-web", "data", api.BackUp{Action: api.BackUpOn}, nil)))
		for _, err := range []error{
			servertest.ErrorOf(dev.BackUp(ctx, "shop-web", "data", api.BackUp{Action: api.BackUpOff}, nil)),
			servertest.ErrorOf(dev.CopyVolume(ctx, "shop-web", "data", api.CopyVolume{Action: api.CopyRestore, InPlace: true}, nil)),
			servertest.ErrorOf(dev.SetReviews(ctx, "shop-web", cluster.ReviewSettings{Inherit: []string{"A"}})),
			servertest.ErrorOf(dev.ChangeConfig(ctx, "shop-web", servertest.Assignments("-REDIS_URL"))), servertest.ErrorOf(dev.Unlink(ctx, "shop-web", "shop-db")),
		} {
			h.WantError(err, cluster.KindForbidden, "protected")
		}
		h.WantError(h.ApplySteps(h.Translate(file+"  old: {image: 'app:1', volumes: ['left:/data']}"), 9), cluster.KindInvalid, "protected")
		if me, err := dev.Whoami(ctx); err != nil || !me.Protected["shop-old"] {
			t.Errorf("the routes do not protect the leftover: %+v, %v", me, err)
		}
		servertest.WantKind(t, owner.DestroyApp(ctx, "shop-web", "shop-web"), cluster.KindConflict, "protected")
		servertest.WantKind(t, owner.DestroyVolume(ctx, "shop-old", "left", "left"), cluster.KindConflict, "protected")
	})
}

func TestARefusedSwitchOfALinkedDatabaseDoesNotPauseAProtectedApp(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHostWithTags(t), t.Context()
		h.Agent.Programs = &servertest.StubPrograms{Logins: map[cluster.VolumeID]string{}}
		h.Must(servertest.ErrorOf(h.Client.CreateService(ctx, api.CreateService{Name: "db", Kind: "postgres", Version: "17", Plan: "tiny"}, nil)))
		h.Apply("services: {web: {image: 'app:1', x-paas: {links: {db: DATABASE_URL}}}}")
		h.Must(servertest.ErrorOf(h.Client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
		dev := h.Invite(api.CreateUser{Name: "dev", Role: cluster.RoleDeveloper})
		wantRefusal := func(in api.UpgradeService) {
			t.Helper()
			progress := &servertest.Progress{}
			h.WantError(servertest.ErrorOf(dev.UpgradeService(ctx, "db", in, progress.Add)), cluster.KindForbidden, "protected")
			if text := progress.String(); text != "" {
				t.Errorf("before the refusal:\n%s", text)
			}
		}
		wantRefusal(api.UpgradeService{Action: api.UpgradeBegin, Version: "18", Offline: true})
		h.Must(servertest.ErrorOf(dev.UpgradeService(ctx, "db", api.UpgradeService{Action: api.UpgradeBegin, Version: "18"}, nil)))
		wantRefusal(api.UpgradeService{Action: api.UpgradeSwitch})
		h.Must(servertest.ErrorOf(h.Client.UpgradeService(ctx, "db", api.UpgradeService{Action: api.UpgradeSwitch}, nil)))
	})
}

func TestANewProjectGetsOldVariablesOnlyOnRequest(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.Apply("services: {web: {image: app, volumes: ['data:/data']}}")
		h.Must(h.Share("shop", "PAY_TOKEN=old"))
		old, err := h.Client.Project(ctx, "shop")
		h.Must(err)
		h.Must(h.Client.DestroyProject(ctx, "shop", "shop", false))
		h.Apply("services: {api: {image: app}}")
		h.WantConfig("shop-api", "-PAY_TOKEN")
		team := h.Invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleOwner}})
		servertest.WantKind(t, servertest.ErrorOf(team.UpdateProject(ctx, "shop", api.UpdateProject{RestoreConfig: true})), cluster.KindForbidden, "role")
		now, err := h.Client.UpdateProject(ctx, "shop", api.UpdateProject{RestoreConfig: true})
		h.Must(err)
		if old.ID == "" || now.ID == old.ID || now.HasFormerConfig {
			t.Errorf("the project %s became %+v", old.ID, now)
		}
		h.Await("the variable is back", func() bool { return h.Server.Store.State().LookupApp("shop-api").Config["PAY_TOKEN"].Shared != 0 })
		h.WantConfig("shop-api", "PAY_TOKEN=old")
	})
}

func TestAFileDoesNotReachAnEnvironmentByChance(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.Apply("services: {web: {image: app}}")
		h.Invite(api.CreateUser{Name: "dev", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
		h.CloneProject(api.CloneProject{From: "shop", Environment: "billing"})
		for _, selected := range []string{"", "shop-billing"} {
			file, err := compose.Load(ctx, compose.Options{Dir: t.TempDir(), Name: selected, Lookup: func(string) (string, bool) { return "", false },
				Content: []byte("name: shop-billing\nservices: {web: {image: bank}}")})
			h.Must(err)
			plan, err := project.Plan(ctx, h.Client, file)
			h.Must(err)
			if plan.Parent != "shop" || (project.Refusal(plan) == nil) != (selected != "") {
				t.Errorf("with -p %q: %+v", selected, plan)
			}
		}
	})
}

func TestADeploymentKeepsTheSettingsOfAFailedFirstApply(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		if h.ApplySteps(h.Translate(`services: {web: {image: app, command: needs KEY, ports: ["3000"]}}`), 9) == nil {
			t.Fatal("the service has started without its variable")
		}
		h.Must(servertest.ErrorOf(h.Client.ChangeConfig(t.Context(), "shop-web", servertest.Assignments("KEY=1"))))
		h.MustDeploy("shop-web", map[string]string{"Procfile": "web: ok"})
		if h.CurrentRelease("shop-web").Processes["web"].Port != 3000 {
			t.Errorf("processes: %+v", h.CurrentRelease("shop-web").Processes)
		}
	})
}
