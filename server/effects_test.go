package server

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/project"
	"paas/project/compose"
	"paas/server/deploy"
	"paas/server/git/forge/forgetest"
)

// taggedImages gives each tag its own digest. The image vault:TAG declares the VOLUME /TAG.
type taggedImages struct{ *stubImages }

func (s taggedImages) Build(ctx context.Context, r builder.Request) (*builder.Result, error) {
	made, err := s.stubImages.Build(ctx, r)
	if err == nil && r.Image != "" {
		made.Image.Digest = fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(r.Image)))
		if tag, declares := strings.CutPrefix(r.Image, "vault:"); declares {
			made.Volumes = []string{"/" + tag}
		}
	}
	return made, err
}

func newHostWithTags(t *testing.T) *host {
	h := newHostWith(t, func(s *stubImages, _ builder.Config) (deploy.Images, error) { return taggedImages{s}, nil })
	h.agent.disk.with(func() { h.agent.disk.dump = "rows" })
	return h
}

func (h *host) wantAllowlist(app cluster.AppName, want string) {
	h.t.Helper()
	st := h.server.Store.State()
	if rules := st.TrafficOf(st.LookupApp(app)); rules == nil || strings.Join(rules.Allow, " ") != want {
		h.t.Errorf("%s has the rules %v, want the allowlist %s", app, rules, want)
	}
}

func TestWhatCommandsHaveSetSurvivesInAProjectAndItsClone(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithTags(t), t.Context()
		const file = `services: {web: {image: "app:1", ports: ["80"], environment: {LEVEL: info, OLD: x}, x-paas: {traffic: {rate: 100/s}}}}`
		h.apply(file)
		h.must(errorOf(h.client.ChangeTraffic(ctx, "shop-web", api.ChangeTraffic{Allow: &[]string{"192.0.2.0/24"}})))
		h.configure("shop-web", "API_KEY=x", "LEVEL=debug")
		h.clone(api.CloneProject{From: "shop", Environment: "staging", Inherit: []string{"*"}})
		for _, name := range []cluster.ProjectName{"shop", "shop-staging"} {
			named := "name: " + string(name) + "\n" + file
			if plan, _ := h.plan(h.translate(named)); plan.Effects.OfKind(effect.Resets) == nil {
				t.Errorf("the plan of %s does not mention that it resets LEVEL: %v", name, plan.Effects)
			}
			h.apply(strings.Replace(named, "LEVEL: info, OLD: x", "", 1))
			h.wantConfig(name.AppName("web"), "API_KEY=x", "LEVEL=debug", "-OLD")
			h.wantAllowlist(name.AppName("web"), "192.0.2.0/24")
		}
	})
}

func TestASettingMovesFromTheFileToACommand(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		h.apply(`services: {web: {image: app, ports: ["80"], environment: {KEY: same}, x-paas: {traffic: {allow: [192.0.2.0/24]}}}}`)
		h.must(errorOf(h.client.ChangeTraffic(ctx, "shop-web", api.ChangeTraffic{Allow: &[]string{"192.0.2.0/24"}})))
		if h.must(errorOf(h.client.ChangeConfig(ctx, "shop-web", assignments("KEY=same")))); h.latestOf("shop-web") != 1 {
			t.Error("the same value has made a release")
		}
		h.apply(`services: {web: {image: app, ports: ["80"]}}`)
		h.wantConfig("shop-web", "KEY=same")
		h.wantAllowlist("shop-web", "192.0.2.0/24")
	})
}

func TestAnApplyRestoresTheRestrictionsOfItsFile(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		const file = `services: {web: {image: app, ports: ["80"], x-paas: {traffic: {allow: [192.0.2.0/24]}}}}`
		h.apply(file)
		h.must(errorOf(h.client.ChangeTraffic(t.Context(), "shop-web", api.ChangeTraffic{Allow: &[]string{}})))
		h.apply(file)
		h.wantAllowlist("shop-web", "192.0.2.0/24")
		h.wantNoChanges(file)
	})
}

func TestARenamedServiceOpensTheDataOfAClosedOne(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithDatabases(t)
		const file = "services:\n  web: {image: app, ports: ['80'], depends_on: [db]}\n" + committedDatabase
		h.apply(file)
		h.must(errorOf(h.client.ChangeTraffic(t.Context(), "shop-web", api.ChangeTraffic{SignIn: new(true)})))
		renamed, _ := h.plan(h.translate(strings.Replace(file, "web:", "site:", 1)))
		if added, _ := h.plan(h.translate(file + "  docs: {image: app, ports: ['80']}")); renamed.Effects.OfKind(effect.Opens) == nil || added.Effects != nil {
			t.Errorf("a renamed service has the effects %v, and an unrelated one %v", renamed.Effects, added.Effects)
		}
	})
}

func TestAnotherSharedVariableDoesNotUndoTheRollbackOfADatabase(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		const one, two = "URL=postgres://one.example.com/db", "URL=postgres://two.example.com/db"
		h.apply("services: {web: {image: app}}")
		h.must(cmp.Or(h.share("shop", one), h.share("shop", two)))
		h.change(h.client.Rollback(t.Context(), "shop-web", api.Rollback{MoveData: true}))
		h.wantError(h.share("shop", "OTHER=1"), cluster.KindConflict, "moves URL")
		h.wantConfig("shop-web", one)
		h.must(cmp.Or(h.share("shop", two), h.share("shop", "OTHER=1")))
		h.wantConfig("shop-web", two, "OTHER=1")
	})
}

func TestAnAgentOpensNothingAndKeepsVariables(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithTags(t), t.Context()
		const public = `services: {web: {image: "app:1", ports: ["80"]}}`
		h.apply(public)
		h.apply(`services: {web: {image: "app:1"}}`)
		h.configure("shop-web", "LATER=1", "URL=postgres://a.example.com/db")
		agent := h.as(h.agentToken(h.client, cluster.RestrictionAgent))
		h.wantError(errorOf(agent.Rollback(ctx, "shop-web", api.Rollback{To: 1, MoveData: true})), cluster.KindForbidden, "makes shop-web public")
		if plan, err := agent.PlanProject(ctx, h.translate(public)); err != nil || !strings.Contains(fmt.Sprint(plan.Refusals), "makes shop-web public") {
			t.Errorf("the plan of an agent: %+v, %v", plan, err)
		}
		h.wantError(errorOf(agent.ChangeConfig(ctx, "shop-web", assignments("URL=postgres://b.example.com/db"))), cluster.KindForbidden, "moves URL")
		h.change(agent.Rollback(ctx, "shop-web", api.Rollback{To: 2}))
		h.wantConfig("shop-web", "LATER=1")
		p, err := h.client.Preview(ctx, "shop-web", api.PreviewRequest{Rollback: &api.Rollback{To: 1}})
		if h.must(err); p.Effects.OfKind(effect.Opens) == nil || p.Moves != nil {
			t.Errorf("the preview of a user has the effects %v and the moves %v", p.Effects, p.Moves)
		}
		res, err := h.client.Rollback(ctx, "shop-web", api.Rollback{To: 1})
		if h.change(res, err); !strings.HasPrefix(res.URL, "http") {
			t.Errorf("the service is public, but its address is %s", res.URL)
		}
	})
}

func TestAnEnvironmentReachesItsParentsDataOnlyAfterAConfirmation(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithTags(t)
		h.createApp("main")
		const link, url = "x-paas: {links: {main: MAIN_URL}}", `environment: {URL: "postgres://db.example.com/shop"}`
		h.apply(`services: {web: {image: "app:1", ` + link + ", " + url + "}}")
		h.clone(api.CloneProject{From: "shop", Environment: "staging"})
		for _, key := range []string{link, url} {
			p := h.translate("name: shop-staging\nservices: {web: {image: 'app:1', " + key + "}}")
			wantKind(t, h.applySteps(p, 9), cluster.KindConflict, "data_move")
			p.MoveData = true
			h.must(errorOf(h.client.PrepareProject(t.Context(), p, nil)))
		}
		h.apply("name: shop-staging\nservices: {web: {image: 'app:2', " + link + "}}") // the link is not new any more
	})
}

func TestAPromotionRepeatsAFailedMigrationAndKeepsANewerImage(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHostWithTags(t)
		file := func(name, code, exit, search string) string {
			return fmt.Sprintf(`name: %s
services:
  migrate: {image: "app:%s", command: exit %s}
  web: {image: "app:%[2]s", ports: ["80"], depends_on: {migrate: {condition: service_completed_successfully}}}
  indexer: {image: "search:%[4]s"}
  search: {image: "search:%[4]s", volumes: ["index:/index"]}`, name, code, exit, search)
		}
		h.apply(file("shop", "1", "0", "1.0.1"))
		h.clone(api.CloneProject{From: "shop", Environment: "staging"})
		h.apply(file("shop-staging", "2", "0", "1.0.0"))
		wantKind(t, h.applySteps(h.translate(file("shop", "1", "1", "1.0.1")), 9), cluster.KindRolloutFailed, "job_failed")
		in := api.PromoteProject{From: "shop-staging", To: "shop"}
		for range 2 {
			plan, err := h.client.PlanPromotion(t.Context(), in)
			if h.must(err); plan.Releases()["search"]+plan.Releases()["indexer"] != 0 {
				t.Error("the promotion downgrades search")
			}
			chosen := api.PromoteProject{From: in.From, To: in.To, Releases: plan.Releases()}
			wantKind(t, h.runTask(h.client, api.TaskStep{PromoteProject: &chosen}), cluster.KindRolloutFailed, "job_failed")
		}
		p, err := h.client.Preview(t.Context(), "shop-web", api.PreviewRequest{Promote: &api.Promote{From: "shop-staging-web"}})
		if h.must(err); h.currentRelease("shop-web").Prebuilt != "app:1" || p.Effects.OfKind(effect.SkipsMigration) == nil {
			t.Errorf("web runs %s, and promoting it alone has the effects %v", h.currentRelease("shop-web").Prebuilt, p.Effects)
		}
	})
}

func (f *followedProject) approve(last *cluster.SourceCommit, reason string) {
	f.t.Helper()
	held, err := f.client.HeldCommit(f.t.Context(), "shop")
	if f.must(err); !strings.Contains(strings.Join(held.Reasons, "; "), reason) {
		f.t.Errorf("want %q in %q", reason, held.Reasons)
	}
	f.must(f.client.ApproveCommit(f.t.Context(), "shop", api.ApproveCommit{ID: held.ID}))
	f.awaitCommit(last.Commit, cluster.CommitDeployed)
}

func TestACommitWaitsForEachRiskyEffect(t *testing.T) {
	t.Parallel()
	f := followProject(newHostWithTags(t))
	bad := f.push(forgetest.Files{"web/Procfile": "web: bad"}, cluster.CommitDeployed)
	f.change(f.client.Rollback(t.Context(), "shop-web", api.Rollback{}))
	f.must(f.share("shop", "GREETING=hi"))
	f.approve(f.awaitCommit(bad.Commit, cluster.CommitHeld), "the code of v2, which was rolled back")
	f.change(f.client.Rollback(t.Context(), "shop-web", api.Rollback{To: 1}))
	f.approve(f.push(forgetest.Files{"web/notes": "only the build shows that the image is the same"}, cluster.CommitHeld), "rolled back")

	file := committedFile + committedDatabase +
		`  vault: {image: "vault:old", ports: ["8080"], depends_on: [db], x-paas: {traffic: {allow: [192.0.2.0/24]}}}`
	f.push(forgetest.Files{"compose.yaml": file}, cluster.CommitDeployed)
	for _, c := range [][3]string{
		{"192.0.2.0/24", "192.0.0.0/16", "widens the allowlist"}, {`"8080"`, `"8080", "8081"`, "makes port 8081"},
		{"depends_on: [db], ", "", "takes database shop-db"},
	} {
		file = strings.Replace(file, c[0], c[1], 1)
		before := f.latestOf("shop-vault")
		held := f.push(forgetest.Files{"compose.yaml": file}, cluster.CommitHeld)
		if f.latestOf("shop-vault") != before {
			t.Errorf("the commit that %s was released", c[2])
		}
		f.approve(held, c[2])
	}
	file = strings.Replace(file, `"vault:old"`, `"vault:new"`, 1)
	if last := f.push(forgetest.Files{"compose.yaml": file}, cluster.CommitFailed); !strings.Contains(last.Reason, "from /old to /new") {
		t.Error(last.Reason)
	}
	f.push(forgetest.Files{"compose.yaml": strings.Replace(file, `"vault:new"`, `"vault:new", volumes: ["fresh:/new"]`, 1)}, cluster.CommitDeployed)
}

func TestACommitThatOpensAnAppWaitsForAUser(t *testing.T) {
	t.Parallel()
	h, ctx := newHost(t), t.Context()
	repo := forgetest.New(t, cluster.ForgeGitHub).Project("team/blog")
	awaitState := func(want cluster.CommitState) {
		h.must(errorOf(h.client.CheckSource(ctx, "blog")))
		h.await("the commit is "+string(want), func() bool {
			last := h.server.Store.State().LookupApp("blog").Source.Last
			return last != nil && last.State == want
		})
	}
	repo.Commit("main", forgetest.Files{"Procfile": "web: ok", "allow": "192.0.2.0/24"})
	h.createApp("blog")
	h.must(errorOf(h.client.SetSource(ctx, "blog", api.SourceSettings{RepositoryAccess: api.RepositoryAccess{URL: repo.URL, Token: forgetest.Token}})))
	awaitState(cluster.CommitDeployed)
	repo.Commit("main", forgetest.Files{"allow": "0.0.0.0/0"})
	awaitState(cluster.CommitHeld)
	h.wantAllowlist("blog", "192.0.2.0/24")
	h.mustDeploy("blog", map[string]string{"Procfile": "web: ok", "allow": "0.0.0.0/0"})
	repo.Commit("main", forgetest.Files{"new": "1"})
	awaitState(cluster.CommitDeployed)
}

func TestProtectionCoversDataAndLeftovers(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHostWithTags(t), t.Context()
		const file = "services:\n  web: {image: 'app:1', depends_on: [db], volumes: ['data:/data']}\n" + committedDatabase
		h.apply(file + "  old: {image: 'app:1', volumes: ['left:/data']}")
		h.must(h.client.DestroyApp(ctx, "shop-old", "shop-old"))
		h.await("the app is gone", func() bool { return h.server.Store.State().LookupApp("shop-old") == nil })
		h.must(errorOf(h.client.UpdateProject(ctx, "shop", api.UpdateProject{Protected: new(true)})))
		owner, dev := h.client, h.invite(api.CreateUser{Name: "dev", Role: cluster.RoleDeveloper})
		h.client = dev
		h.apply(strings.Replace(file, "app:1", "app:2", 1))
		h.must(h.share("shop", "QUEUE_HOST=db"))
		h.wantError(h.share("shop", "QUEUE_HOST=elsewhere"), cluster.KindForbidden, "protected")
		h.configure("shop-web", "A=1")
		h.must(errorOf(dev.BackUp(ctx, "shop-web", "data", api.BackUp{Action: api.BackUpNow}, nil)))
		h.must(errorOf(dev.BackUp(ctx, "shop-web", "data", api.BackUp{Action: api.BackUpOn}, nil)))
		for _, err := range []error{
			errorOf(dev.BackUp(ctx, "shop-web", "data", api.BackUp{Action: api.BackUpOff}, nil)),
			errorOf(dev.CopyVolume(ctx, "shop-web", "data", api.CopyVolume{Action: api.CopyRestore, InPlace: true}, nil)),
			errorOf(dev.SetReviews(ctx, "shop-web", cluster.ReviewSettings{Inherit: []string{"A"}})),
			errorOf(dev.ChangeConfig(ctx, "shop-web", assignments("-REDIS_URL"))), errorOf(dev.Unlink(ctx, "shop-web", "shop-db")),
		} {
			h.wantError(err, cluster.KindForbidden, "protected")
		}
		h.wantError(h.applySteps(h.translate(file+"  old: {image: 'app:1', volumes: ['left:/data']}"), 9), cluster.KindInvalid, "protected")
		if me, err := dev.Whoami(ctx); err != nil || !me.Protected["shop-old"] {
			t.Errorf("the routes do not protect the leftover: %+v, %v", me, err)
		}
		wantKind(t, owner.DestroyApp(ctx, "shop-web", "shop-web"), cluster.KindConflict, "protected")
		wantKind(t, owner.DestroyVolume(ctx, "shop-old", "left", "left"), cluster.KindConflict, "protected")
	})
}

func TestANewProjectGetsOldVariablesOnlyOnRequest(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		h.apply("services: {web: {image: app, volumes: ['data:/data']}}")
		h.must(h.share("shop", "PAY_TOKEN=old"))
		old, err := h.client.Project(ctx, "shop")
		h.must(cmp.Or(err, h.client.DestroyProject(ctx, "shop", "shop", false)))
		h.apply("services: {api: {image: app}}")
		h.wantConfig("shop-api", "-PAY_TOKEN")
		team := h.invite(api.CreateUser{Name: "ann", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleOwner}})
		wantKind(t, errorOf(team.UpdateProject(ctx, "shop", api.UpdateProject{RestoreConfig: true})), cluster.KindForbidden, "role")
		now, err := h.client.UpdateProject(ctx, "shop", api.UpdateProject{RestoreConfig: true})
		if h.must(err); old.ID == "" || now.ID == old.ID || now.HasFormerConfig {
			t.Errorf("the project %s became %+v", old.ID, now)
		}
		h.await("the variable is back", func() bool { return h.server.Store.State().LookupApp("shop-api").Config["PAY_TOKEN"].Shared != 0 })
		h.wantConfig("shop-api", "PAY_TOKEN=old")
	})
}

func TestAFileDoesNotReachAnEnvironmentByChance(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		h.apply("services: {web: {image: app}}")
		h.invite(api.CreateUser{Name: "dev", Projects: map[cluster.ProjectName]cluster.Role{"shop": cluster.RoleDeveloper}})
		h.clone(api.CloneProject{From: "shop", Environment: "billing"})
		for _, selected := range []string{"", "shop-billing"} {
			file, err := compose.Load(ctx, compose.Options{Dir: t.TempDir(), Name: selected, Lookup: func(string) (string, bool) { return "", false },
				Content: []byte("name: shop-billing\nservices: {web: {image: bank}}")})
			h.must(err)
			plan, err := project.Plan(ctx, h.client, file)
			if h.must(err); plan.Parent != "shop" || (project.Refusal(plan) == nil) != (selected != "") {
				t.Errorf("with -p %q: %+v", selected, plan)
			}
		}
	})
}

func TestADeploymentKeepsTheSettingsOfAFailedFirstApply(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		if h.applySteps(h.translate(`services: {web: {image: app, command: needs KEY, ports: ["3000"]}}`), 9) == nil {
			t.Fatal("the service has started without its variable")
		}
		h.must(errorOf(h.client.ChangeConfig(t.Context(), "shop-web", assignments("KEY=1"))))
		if h.mustDeploy("shop-web", map[string]string{"Procfile": "web: ok"}); h.currentRelease("shop-web").Processes["web"].Port != 3000 {
			t.Errorf("processes: %+v", h.currentRelease("shop-web").Processes)
		}
	})
}
