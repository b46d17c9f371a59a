package projects_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// latestRelease returns the latest releases of the shop: "cache migrate web".
func latestRelease(h *servertest.Host) string {
	members := h.Server.Store.State().Members("shop")
	return fmt.Sprint(members["cache"].Latest, members["migrate"].Latest, members["web"].Latest)
}

// plainShop is ShopFile without the release command, which needs an agent that runs commands.
var plainShop = strings.Replace(servertest.ShopFile, `, release: [exit, "0"]`, "", 1)

func TestApplyMakesOneReleasePerChangedApp(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.WantPlan(servertest.ShopFile, "public:[https://shop-web.localhost:8443,https://shop.example.com:8443]", "tcp port 16379, for 192.0.2.1/32",
			"SERVICE_PASSWORD_APP is generated", "release: runs before", "limit:the cluster has one node,pinned:[cache]", "!hunter2", "!refusals")
		h.Apply(plainShop)
		web, cache := h.ConfigOf("shop-web"), h.ConfigOf("shop-cache")
		if len(web["SECRET"]) != 32 || web["SECRET"] != cache["SERVICE_PASSWORD_APP"] || web["URL"] != "https://shop.example.com:8443" {
			t.Errorf("web has %v, cache has %v", web, cache)
		}
		h.Apply(plainShop)
		h.WantExportMatches()
		if got := latestRelease(h); got != "v1 v1 v1" {
			t.Errorf("after two applies: %s", got)
		}

		res, err := h.Client.ChangeConfig(t.Context(), "shop-web", api.ChangeConfig{Set: map[string]cluster.Redacted{"BY_HAND": "1"}})
		if err != nil || h.Client.WatchDeployment(t.Context(), "shop-web", res.Deployment, nil) != nil {
			t.Fatal(err)
		}
		h.WantNoChanges(plainShop)
		changed := strings.NewReplacer("KEY: hunter2", "NEW: x", "pw=", "password=", "replicas: 2", "replicas: 3, resources: {limits: {memory: 300m}}",
			"image: web:1\n    ports", "image: web:2\n    ports", "shop.example.com", "www.example.com").Replace(plainShop)
		h.WantPlan(changed, "web:1 → web:2", "op:remove,subject:env,text:KEY", "/etc/settings", "web: 2 → 3", "→ 300 MiB", "restart:true", "!downtime")
		h.Apply(changed)
		now := h.ConfigOf("shop-web")
		if _, kept := now["KEY"]; kept || now["BY_HAND"] != "1" || now["SECRET"] != web["SECRET"] || latestRelease(h) != "v1 v1 v3" {
			t.Errorf("releases %s, config %v", latestRelease(h), now)
		}

		if _, err := h.Client.DeployImage(t.Context(), "shop-web", api.DeployImage{Image: "web:3"}, nil); err != nil {
			t.Fatal(err)
		}
		h.WantPlan(changed, "changes:[{op:change,subject:image,text:web:3 → web:2}]") // it kept the settings and files
	})
}

func TestAnInterruptedOrFailedApplyFinishesTheNextTime(t *testing.T) {
	for limit := 1; limit <= 3; limit++ {
		servertest.RunInBubble(t, fmt.Sprint("after request ", limit), func(t *testing.T) {
			h := servertest.NewHost(t)
			if err := h.ApplySteps(h.Translate(plainShop), limit); err != nil {
				t.Fatal(err)
			}
			h.Restart()
			h.Apply(plainShop)
			if runs, _ := h.Client.JobRuns(t.Context(), "shop-migrate", "main"); latestRelease(h) != "v1 v1 v1" || len(runs) != 1 {
				t.Errorf("releases %s, runs %+v", latestRelease(h), runs)
			}
		})
	}
	servertest.RunInBubble(t, "after failures", func(t *testing.T) {
		h := servertest.NewHost(t)
		servertest.WantKind(t, h.ApplySteps(h.Translate(strings.Replace(plainShop, "exit 0", "exit 3", 1)), 1000), cluster.KindRolloutFailed, "job_failed")
		secret := h.ConfigOf("shop-cache")["SERVICE_PASSWORD_APP"]
		if err := h.ApplySteps(h.Translate(strings.Replace(plainShop, "serve", "crash 1", 1)), 1000); cluster.KindOf(err) != cluster.KindRolloutFailed {
			t.Errorf("a crash: %v", err)
		}
		h.Apply(plainShop)
		if h.ConfigOf("shop-web")["SECRET"] != secret {
			t.Error("the generated value has changed")
		}
	})
}

func TestAStalePlanIsAConflict(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.Apply(plainShop)
		p := h.Translate(strings.Replace(plainShop, "hunter2", "other", 1))
		plan, _ := h.Plan(p)
		if _, err := h.Client.DeployImage(ctx, "shop-web", api.DeployImage{Image: "web:1"}, nil); err != nil {
			t.Fatal(err)
		}
		p.IfPlan = plan.ID
		_, err := h.Client.PrepareProject(ctx, p, nil)
		servertest.WantKind(t, err, cluster.KindConflict, "plan_stale")
		_, err = h.Client.ApplyService(ctx, "shop-web", api.ApplyService{Project: "shop", Service: p.Services[2], IfRelease: plan.Services[2].Latest}, nil)
		servertest.WantKind(t, err, cluster.KindConflict, "plan_stale")
	})
}

func TestARefusedPlanChangesNothing(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("shop-taken")
		for service, want := range map[string]string{
			`taken: {image: x}`:                                                "the app exists",
			`a: {image: x, environment: {A: $UNSET}}`:                          "key:environment.A,text:variable UNSET is not set",
			`a: {image: x, environment: {PAAS_APP: x}}`:                        "is reserved",
			`a: {image: x, volumes: [vol:/v], scale: 2}`:                       "limits it to one",
			`a: {image: x, x-paas: {domains: [b.localhost]}}`:                  "belong to apps",
			`a: {image: x, x-paas: {tcp: [{port: 15000}]}}`:                    "key:x-paas.tcp",
			`a: {image: x, x-paas: {links: {nobody: URL}}}`:                    "key:x-paas.links",
			`a: {image: x, mem_reservation: 900g}`:                             "unplaced:[{app:shop-a",
			`a: {image: "postgres:9", x-paas: {managed: true}}`:                "unsupported version",
			`a: {image: x, x-paas: {managed: {kind: postgres, plan: large2}}}`: "key:x-paas.managed",
		} {
			file := "services:\n  fine: {image: x, volumes: [work:/w]}\n  " + service
			h.WantPlan(file, want)
			err := h.ApplySteps(h.Translate(file), 1000)
			if st := h.Server.Store.State(); err == nil || len(slices.Collect(st.Apps()))+len(slices.Collect(st.Volumes())) != 1 {
				t.Errorf("%s: %v, or something was created", service, err)
			}
		}
		h.WantPlan("services: {a: {image: x, depends_on: [db]}, db: {image: 'postgres:17', x-paas: {managed: true}}}",
			"postgres 17, plan small", "subject:env,text:DATABASE_URL", "!refusals")
	})
}

func TestVolumesKeepTheirDataWhateverTheFileDoes(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		const first = "services:\n  m: {image: x, volumes: [data:/data], environment: {P: $SERVICE_PASSWORD_X}}\n"
		h.Apply(first)
		volumes := func() (text string) {
			for v := range h.Server.Store.State().Volumes() {
				text += fmt.Sprintf("%s %s %v", v.ID, v.App, v.Attachments())
			}
			return text
		}
		id, _, _ := strings.Cut(volumes(), " ")
		public := strings.Replace(first, "image: x,", "image: x, ports: ['80'],", 1)
		h.WantPlan(public, "downtime:true")
		h.Apply(public + "  a: {image: x, volumes: [data:/other]}") // a comes first, but must not get a new volume
		if got, want := volumes(), id+" shop-m [web shop-a/main]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		h.WantExportMatches()
		h.WantPlan(first, "service:a,app:shop-a,action:orphan")
		p := h.Translate("services: {a: {image: x, volumes: [data:/other]}}")
		p.Prune = true
		if plan, text := h.Plan(p); len(plan.Refusals) != 1 {
			t.Errorf("pruning the owner of a volume in use: %s", text)
		}
		for _, app := range []cluster.AppName{"shop-a", "shop-m"} {
			if err := h.Client.DestroyApp(t.Context(), app, app); err != nil {
				t.Fatal(err)
			}
		}
		h.WantPlan(strings.Replace(first, "PASSWORD_X", "PASSWORD_Y", 1), "SERVICE_PASSWORD_Y cannot be generated")
		h.WantPlan(first, "SERVICE_PASSWORD_X keeps the value")
		h.Apply(first)
		if got, want := volumes(), id+" shop-m [main]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

func TestMountsFollowTheRelease(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		wantRunning := func(want string) {
			t.Helper()
			time.Sleep(time.Minute)
			synctest.Wait()
			var got []string
			for a := range h.Server.Store.State().ReplicasOf("shop-db") {
				got = append(got, string(a.Type))
				if a.Observed.State != cluster.AllocationHealthy {
					got = append(got, a.Observed.State.String())
				}
				for _, m := range a.Mounts {
					got = append(got, string(m.Name), m.Path)
				}
			}
			if strings.Join(got, " ") != want {
				t.Fatalf("got replicas %v, want %s", got, want)
			}
		}
		const first = "services: {db: {image: x, volumes: [data:/old], environment: {OLD: x}}}"
		const second = "services: {db: {image: y, volumes: [data:/new], ports: ['80'], command: serve}}"
		h.Apply(first)
		if err := h.ApplySteps(h.Translate(strings.Replace(second, "serve}", "crash}", 1)), 1000); err == nil {
			t.Fatal("a crash was applied")
		}
		wantRunning("main data /old")
		if app, err := h.Client.App(t.Context(), "shop-db"); err != nil || app.URL != "shop-db.internal" {
			t.Errorf("a private service: %+v, %v", app, err)
		}
		h.WantNoChanges(first)
		h.Apply(second)
		wantRunning("web data /new")
		res, err := h.Client.Rollback(t.Context(), "shop-db", api.Rollback{})
		if err != nil || h.Client.WatchDeployment(t.Context(), "shop-db", res.Deployment, nil) != nil {
			t.Fatal(err)
		}
		wantRunning("main data /old")
		h.Apply(second)
		wantRunning("web data /new")
		if h.ConfigOf("shop-db")["OLD"] != "" {
			t.Error("a variable that the rollback restored has stayed")
		}

		h.WantPlan(strings.Replace(second, "db:", "pg:", 1), "belongs to service db, which is not in the file")
		h.Apply(strings.Replace(second, "db: {", "pg: {x-paas: {app: shop-db}, ", 1))
		wantRunning("web data /new")
		h.Apply("services: {pg: {image: y, ports: ['80'], scale: 2}}")
	})
}

func TestAPlanIDCoversTheValuesOfTheFile(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		const file = "services: {a: {image: x, environment: {V: one}}}"
		reviewed, _ := h.Plan(h.Translate(file))
		edited := h.Translate(strings.Replace(file, "one", "two", 1))
		edited.IfPlan = reviewed.ID
		if _, err := h.Client.PrepareProject(t.Context(), edited, nil); cluster.KindOf(err) != cluster.KindConflict {
			t.Errorf("got %v, want a conflict", err)
		}
	})
}

func TestRenamingAndPruningTellWhatHappensToData(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		const settings = "image: x, volumes: [/data], environment: {P: $SERVICE_PASSWORD_A}"
		h.Apply("services: {a: {" + settings + "}, b: {image: x}}")
		renamed := "services: {c: {x-paas: {app: shop-a}, " + settings + "}, b: {image: x}}"
		h.WantPlan(renamed, "!subject:volume")
		h.Apply(renamed)
		pruned := h.Translate("services: {b: {image: x}}")
		pruned.Prune = true
		if _, got := h.Plan(pruned); !strings.Contains(got, "its data is kept") || strings.Contains(got, "is lost") {
			t.Errorf("the plan: %s", got)
		}
	})
}

func TestTheOwnerOfASharedVolumeCanStayWithoutReplicas(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		const guest = "b: {image: x, volumes: [data:/data]}"
		h.Apply("services: {a: {image: x, volumes: [data:/data]}, " + guest + "}")
		pruned := h.Translate("services: {" + guest + "}")
		pruned.Prune = true
		if _, got := h.Plan(pruned); !strings.Contains(got, "keep it in the file with deploy.replicas: 0") {
			t.Errorf("the plan: %s", got)
		}
		h.Apply("services: {a: {image: x, deploy: {replicas: 0}}, " + guest + "}")
	})
}

func TestAVolumeChangesServicesInTwoApplies(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply("services: {a: {image: x, volumes: [data:/data]}}")
		const handed = "services: {a: {image: x}, b: {image: x, volumes: [data:/data]}}"
		h.WantPlan(handed, "volume data is still attached to service a")
		h.Apply("services: {a: {image: x}}")
		h.Apply(handed)
	})
}

func TestReplicasKeepTheirMountsWhileAReleaseCommandRuns(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply("services: {a: {image: x, volumes: [data:/old]}}")
		p, done := h.Translate("services: {a: {image: x, volumes: [data:/new], x-paas: {release: [hang]}}}"), make(chan error)
		go func() { done <- h.ApplySteps(p, 1000) }()
		time.Sleep(time.Minute)
		st := h.Server.Store.State()
		all := slices.Collect(st.ReplicasOf("shop-a"))
		if len(all) != 1 || all[0].Desired != cluster.DesiredRun || all[0].Mounts[0].Path != "/old" {
			t.Errorf("replicas: %+v", all)
		}
		if err := h.Client.CancelDeployment(t.Context(), "shop-a", st.ActiveDeployment("shop-a").ID); err != nil || <-done == nil {
			t.Errorf("cancel: %v", err)
		}
	})
}

func TestAGivenOrExistingPasswordIsNeverReplaced(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		const file = "services: {db: {image: x, environment: {P: $SERVICE_PASSWORD_DB}}}"
		h.Apply(strings.Replace(file, "$SERVICE_PASSWORD_DB", "known", 1))
		h.WantPlan(file, "it would replace the value of P")
		p := h.Translate(file)
		p.Services[0].Variables["SERVICE_PASSWORD_DB"] = api.ServiceVariable{Kind: api.VariableAlphanumeric, Length: 32, Value: "known"}
		if err := h.ApplySteps(p, 1000); err != nil {
			t.Fatal(err)
		}
		h.WantNoChanges(file)
	})
}

func TestSkippingAServiceChangesNoOther(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply(plainShop)
		born := map[int64]bool{}
		for name, app := range h.Server.Store.State().Members("shop") {
			born[app.Born()] = true
			h.WantNoChanges(strings.Replace(plainShop, "\n  "+name+":\n", "\n  "+name+":\n    profiles: [off]\n", 1))
		}
		if len(born) != 3 {
			t.Error("nodes cannot tell the apps apart")
		}
	})
}

func TestExportOfOrdinaryAppsPlansNoChange(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			h.Await("the rollout", func() bool {
				st := h.Server.Store.State()
				return st.ActiveDeployment("blog") == nil && st.ActiveDeployment("wiki") == nil
			})
		}
		for _, app := range []cluster.AppName{"blog", "wiki", "empty"} {
			h.CreateApp(app)
			must(h.Client.CreateVolume(ctx, app, api.CreateVolume{Name: "data"}))
			must(h.Client.AttachVolume(ctx, app, "data", api.AttachVolume{Process: "web", Path: "/data"}))
			must(h.Client.ChangeConfig(ctx, app, api.ChangeConfig{Set: map[string]cluster.Redacted{"KEY": "hunter2 $" + cluster.Redacted(app)}}))
		}
		h.MustDeploy("blog", servertest.Procfile("web: ok\nworker: ok\nmail: ok\n"))
		must(h.Client.DeployImage(ctx, "wiki", api.DeployImage{Image: "wiki:1"}, nil))
		must(h.Client.AdjustProcess(ctx, "wiki", "web", api.AdjustProcess{MemoryBytes: 100 << 20, Check: &api.AdjustCheck{Path: "/up"}}))
		must(h.Client.SetJob(ctx, "wiki", "cleanup", api.SetJob{Command: "ok", Cron: "@daily"}))
		if out, err := h.Client.ExportProject(ctx, "", []cluster.AppName{"wiki"}); err != nil || !strings.Contains(fmt.Sprint(out.Notes), "cron jobs") {
			t.Errorf("the export does not name the job that it omits: %+v, %v", out, err)
		}
		must(h.Client.Link(ctx, "blog", api.CreateLink{To: "wiki"}))
		must(h.Client.SetAutoscale(ctx, "blog", "worker", cluster.Autoscale{Min: 1, Max: 3, CPUPercent: 50}))
		must(h.Client.AddDomain(ctx, "blog", api.AddDomain{Host: "www.example.com"}))
		must(h.Client.AddDomain(ctx, "blog", api.AddDomain{Host: "example.com", Redirect: "www.example.com"}))
		h.WantExportMatches("blog")
		file := h.WantExportMatches()

		h.Apply(file) // adopts them
		h.WantExportMatches("wiki")
		h.Apply(strings.Replace(file, "KEY: ${APP_BLOG_KEY}", "OTHER: x", 1))
		if config := h.ConfigOf("blog"); config["KEY"] != "" || config["OTHER"] != "x" || config["WIKI_URL"] == "" || h.ConfigOf("wiki")["KEY"] != "hunter2 $wiki" {
			t.Errorf("blog has %v", config)
		}
	})
}

func TestProjectsNeedTheRoleInAllTheirApps(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply(plainShop)
		h.Apply("name: own\nservices: {x: {x-paas: {app: mine, code: push}}}")
		token, err := h.Client.CreateToken(t.Context(), api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"mine"}})
		if err != nil {
			t.Fatal(err)
		}
		c := h.As(token.Text)
		for _, file := range []string{
			"services: {x: {image: x, environment: {P: $SERVICE_PASSWORD_APP}, x-paas: {app: mine}}}",
			"name: own\nservices: {new: {image: x}}",
			"name: own\nservices: {x: {image: x, x-paas: {app: mine, links: {shop-web: URL}}}}",
			"name: own\nservices: {x: {image: x, x-paas: {app: mine, tcp: [{port: 15000, allow: [192.0.2.1]}]}}}",
		} {
			if _, err := c.PrepareProject(t.Context(), h.Translate(file), nil); err == nil ||
				!strings.Contains(err.Error(), "permission denied") && !servertest.NamesARole.MatchString(err.Error()) {
				t.Errorf("%s: %v", file, err)
			}
		}
		if _, err := c.ExportProject(t.Context(), "shop", nil); cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("export: %v", err)
		}
	})
}

func TestVerdictNamesWhatTheProjectSurvives(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		g := servertest.NewGroup(t, 3)
		leader, _ := g.Leader()
		g[leader].WantPlan(plainShop, "verdict:{tolerates:", "pinned:[cache]", "!tolerates:nothing")
		g[leader].WantPlan("services: {a: {image: x, x-paas: {constraints: [name=node-1]}}}", "tolerates:nothing", "without node node-1, no node has room for a")
	})
}

// TestBadProjectsAreRefusedWithoutAPanic replaces each value of a request in turn.
func TestBadProjectsAreRefusedWithoutAPanic(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.Apply(plainShop)
		data, _ := json.Marshal(h.Translate(servertest.ShopFile))
		for _, at := range regexp.MustCompile(`"[^"]*"|[0-9]+|true|\{[^{}]*\}`).FindAllIndex(data, -1) {
			for _, bad := range []string{`""`, `"../\u0000\u001b"`, "-1", "null"} {
				var p api.Project
				if json.Unmarshal(slices.Concat(data[:at[0]], []byte(bad), data[at[1]:]), &p) != nil {
					continue
				}
				if _, err := h.Client.PlanProject(t.Context(), p); err != nil && cluster.KindOf(err) != cluster.KindInvalid {
					t.Errorf("%s as %s: %v", data[at[0]:at[1]], bad, err)
				}
			}
		}
		h.WantNoChanges(plainShop)
	})
}

// BenchmarkPlan translates and plans 100 services that all reach each other, before and after they exist.
func BenchmarkPlan(b *testing.B) {
	file := "services:\n"
	for i := range 100 {
		file += fmt.Sprintf("  s%d: {image: 'app:1', ports: ['80'], mem_reservation: 8m, environment: {A: a, P: $SERVICE_PASSWORD_%[1]d}}\n", i)
	}
	h := servertest.NewHost(b)
	for _, name := range []string{"new", "existing"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if plan, err := h.Client.PlanProject(b.Context(), h.Translate(file)); err != nil || plan.Verdict == nil {
					b.Fatal(err, plan)
				}
			}
		})
		h.Apply(file)
	}
}
