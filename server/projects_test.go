package server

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
	"paas/project/compose"
)

const shopFile = `
services:
  web:
    image: web:1
    ports: ["3000"]
    environment: {KEY: hunter2, SECRET: $SERVICE_PASSWORD_APP, URL: $SERVICE_URL_WEB}
    configs: [{source: settings, target: /etc/settings}]
    deploy: {replicas: 2}
    depends_on: {cache: {condition: service_started}, migrate: {condition: service_completed_successfully}}
    x-paas: {domains: [shop.example.com], release: [exit, "0"]}
  cache:
    image: cache:1
    command: serve $SERVICE_PASSWORD_APP
    volumes: [data:/data]
    x-paas: {tcp: [{port: "16379:6379", allow: [192.0.2.1]}]}
  migrate:
    image: web:1
    command: exit 0
    volumes: [data:/shared]
configs:
  settings: {content: "pw=$SERVICE_PASSWORD_APP"}
`

func (h *host) translate(text string) api.Project {
	h.t.Helper()
	r, err := compose.Load(h.t.Context(), compose.Options{Dir: h.t.TempDir(), Content: []byte(text), DefaultName: "shop",
		Lookup: func(string) (string, bool) { return "", false }})
	if err != nil || len(r.Refusals) > 0 {
		h.t.Fatalf("%v, %+v\n%s", err, r, text)
	}
	return r.Project
}

// plan returns a plan, also as JSON without quotes. It requires that planning changes nothing.
func (h *host) plan(p api.Project) (*api.ProjectPlan, string) {
	h.t.Helper()
	count := func() int {
		events, _ := h.client.Events(h.t.Context(), "", 1000)
		return len(slices.DeleteFunc(events, func(e cluster.Event) bool { return e.Actor != "tester" }))
	}
	before := count()
	plan, err := h.client.PlanProject(h.t.Context(), p)
	if err != nil || count() != before {
		h.t.Fatalf("plan: %v; it recorded %d events", err, count()-before)
	}
	data, _ := json.Marshal(plan)
	return plan, strings.ReplaceAll(string(data), `"`, "")
}

// applySteps applies a project as the CLI does, but stops after limit requests.
func (h *host) applySteps(p api.Project, limit int) error {
	h.t.Helper()
	plan, _ := h.plan(p)
	p.IfPlan = plan.ID
	if _, err := h.client.PrepareProject(h.t.Context(), p, nil); err != nil {
		return err
	}
	for _, dependents := range []bool{false, true} {
		for i, s := range p.Services {
			if step := plan.Services[i]; step.Pending && (len(s.DependsOn) > 0) == dependents && limit > 1 {
				limit--
				if _, err := h.client.ApplyService(h.t.Context(), step.App, api.ApplyService{Project: p.Name, Service: s, Skipped: p.Skipped, IfRelease: step.Latest}, nil); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// apply applies a file, and requires that its next plan is empty.
func (h *host) apply(text string) {
	h.t.Helper()
	if err := h.applySteps(h.translate(text), 1000); err != nil {
		h.t.Fatal(err)
	}
	h.wantNoChanges(text)
}

func (h *host) wantNoChanges(text string) {
	h.t.Helper()
	if plan, got := h.plan(h.translate(text)); plan.Changed() || len(plan.Refusals) > 0 {
		h.t.Fatalf("the plan is not empty: %s\n%s", got, text)
	}
}

func (h *host) wantPlan(text string, wants ...string) {
	h.t.Helper()
	_, got := h.plan(h.translate(text))
	for _, want := range wants {
		if fragment, absent := strings.CutPrefix(want, "!"); strings.Contains(got, fragment) == absent {
			h.t.Errorf("want %q in the plan: %s", want, got)
		}
	}
}

func (h *host) configOf(app cluster.AppName) map[string]string {
	h.t.Helper()
	values, err := h.client.ConfigValues(h.t.Context(), app)
	if err != nil {
		h.t.Fatal(err)
	}
	return values
}

// latest returns the latest releases of the shop: "cache migrate web".
func (h *host) latest() string {
	members := h.server.Store.State().Members("shop")
	return fmt.Sprint(members["cache"].Latest, members["migrate"].Latest, members["web"].Latest)
}

func (h *host) wantExportMatches(apps ...cluster.AppName) string {
	h.t.Helper()
	out, err := h.client.ExportProject(h.t.Context(), "", apps)
	var file strings.Builder
	if err == nil {
		err = compose.Write(&file, out.Project)
	}
	if err != nil || strings.Contains(file.String(), "hunter2") {
		h.t.Fatalf("export: %v\n%s", err, &file)
	}
	h.wantNoChanges(file.String())
	return file.String()
}

// plainShop is shopFile without the release command, which needs an agent that runs commands.
var plainShop = strings.Replace(shopFile, `, release: [exit, "0"]`, "", 1)

func TestApplyMakesOneReleasePerChangedApp(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.wantPlan(shopFile, "public:[https://shop-web.localhost:8443,https://shop.example.com:8443]", "tcp port 16379, for 192.0.2.1/32",
			"SERVICE_PASSWORD_APP is generated", "release: runs before", "limit:the cluster has one node,pinned:[cache]", "!hunter2", "!refusals")
		h.apply(plainShop)
		web, cache := h.configOf("shop-web"), h.configOf("shop-cache")
		if len(web["SECRET"]) != 32 || web["SECRET"] != cache["SERVICE_PASSWORD_APP"] || web["URL"] != "https://shop.example.com:8443" {
			t.Errorf("web has %v, cache has %v", web, cache)
		}
		h.apply(plainShop)
		h.wantExportMatches()
		if got := h.latest(); got != "v1 v1 v1" {
			t.Errorf("after two applies: %s", got)
		}

		res, err := h.client.ChangeConfig(t.Context(), "shop-web", api.ChangeConfig{Set: map[string]cluster.Redacted{"BY_HAND": "1"}})
		if err != nil || h.client.WatchDeployment(t.Context(), "shop-web", res.Deployment, nil) != nil {
			t.Fatal(err)
		}
		h.wantNoChanges(plainShop)
		changed := strings.NewReplacer("KEY: hunter2", "NEW: x", "pw=", "password=", "replicas: 2", "replicas: 3, resources: {limits: {memory: 300m}}",
			"image: web:1\n    ports", "image: web:2\n    ports", "shop.example.com", "www.example.com").Replace(plainShop)
		h.wantPlan(changed, "web:1 → web:2", "op:remove,subject:env,text:KEY", "/etc/settings", "web: 2 → 3", "→ 300 MiB", "restart:true", "!downtime")
		h.apply(changed)
		now := h.configOf("shop-web")
		if _, kept := now["KEY"]; kept || now["BY_HAND"] != "1" || now["SECRET"] != web["SECRET"] || h.latest() != "v1 v1 v3" {
			t.Errorf("releases %s, config %v", h.latest(), now)
		}

		if _, err := h.client.DeployImage(t.Context(), "shop-web", api.DeployImage{Image: "web:3"}, nil); err != nil {
			t.Fatal(err)
		}
		h.wantPlan(changed, "changes:[{op:change,subject:image,text:web:3 → web:2}]") // it kept the settings and files
	})
}

func TestAnInterruptedOrFailedApplyFinishesTheNextTime(t *testing.T) {
	for limit := 1; limit <= 3; limit++ {
		runInBubble(t, fmt.Sprint("after request ", limit), func(t *testing.T) {
			h := newHost(t)
			if err := h.applySteps(h.translate(plainShop), limit); err != nil {
				t.Fatal(err)
			}
			h.restart()
			h.apply(plainShop)
			if runs, _ := h.client.JobRuns(t.Context(), "shop-migrate", "main"); h.latest() != "v1 v1 v1" || len(runs) != 1 {
				t.Errorf("releases %s, runs %+v", h.latest(), runs)
			}
		})
	}
	runInBubble(t, "after failures", func(t *testing.T) {
		h := newHost(t)
		wantKind(t, h.applySteps(h.translate(strings.Replace(plainShop, "exit 0", "exit 3", 1)), 1000), cluster.KindRolloutFailed, "job_failed")
		secret := h.configOf("shop-cache")["SERVICE_PASSWORD_APP"]
		if err := h.applySteps(h.translate(strings.Replace(plainShop, "serve", "crash 1", 1)), 1000); cluster.KindOf(err) != cluster.KindRolloutFailed {
			t.Errorf("a crash: %v", err)
		}
		if h.apply(plainShop); h.configOf("shop-web")["SECRET"] != secret {
			t.Error("the generated value has changed")
		}
	})
}

func TestAStalePlanIsAConflict(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		h.apply(plainShop)
		p := h.translate(strings.Replace(plainShop, "hunter2", "other", 1))
		plan, _ := h.plan(p)
		if _, err := h.client.DeployImage(ctx, "shop-web", api.DeployImage{Image: "web:1"}, nil); err != nil {
			t.Fatal(err)
		}
		p.IfPlan = plan.ID
		_, err := h.client.PrepareProject(ctx, p, nil)
		wantKind(t, err, cluster.KindConflict, "plan_stale")
		_, err = h.client.ApplyService(ctx, "shop-web", api.ApplyService{Project: "shop", Service: p.Services[2], IfRelease: plan.Services[2].Latest}, nil)
		wantKind(t, err, cluster.KindConflict, "plan_stale")
	})
}

func TestARefusedPlanChangesNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("shop-taken")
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
			h.wantPlan(file, want)
			err := h.applySteps(h.translate(file), 1000)
			if st := h.server.Store.State(); err == nil || len(slices.Collect(st.Apps()))+len(slices.Collect(st.Volumes())) != 1 {
				t.Errorf("%s: %v, or something was created", service, err)
			}
		}
		h.wantPlan("services: {a: {image: x, depends_on: [db]}, db: {image: 'postgres:17', x-paas: {managed: true}}}",
			"postgres 17, plan small", "subject:env,text:DATABASE_URL", "!refusals")
	})
}

func TestVolumesKeepTheirDataWhateverTheFileDoes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		const first = "services:\n  m: {image: x, volumes: [data:/data], environment: {P: $SERVICE_PASSWORD_X}}\n"
		h.apply(first)
		volumes := func() (text string) {
			for v := range h.server.Store.State().Volumes() {
				text += fmt.Sprintf("%s %s %v", v.ID, v.App, v.Attachments())
			}
			return text
		}
		id, _, _ := strings.Cut(volumes(), " ")
		public := strings.Replace(first, "image: x,", "image: x, ports: ['80'],", 1)
		h.wantPlan(public, "downtime:true")
		h.apply(public + "  a: {image: x, volumes: [data:/other]}") // a comes first, but must not get a new volume
		if got, want := volumes(), id+" shop-m [web shop-a/main]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		h.wantExportMatches()
		h.wantPlan(first, "service:a,app:shop-a,action:orphan")
		p := h.translate("services: {a: {image: x, volumes: [data:/other]}}")
		p.Prune = true
		if plan, text := h.plan(p); len(plan.Refusals) != 1 {
			t.Errorf("pruning the owner of a volume in use: %s", text)
		}
		for _, app := range []cluster.AppName{"shop-a", "shop-m"} {
			if err := h.client.DestroyApp(t.Context(), app, app); err != nil {
				t.Fatal(err)
			}
		}
		h.wantPlan(strings.Replace(first, "PASSWORD_X", "PASSWORD_Y", 1), "SERVICE_PASSWORD_Y cannot be generated")
		h.wantPlan(first, "SERVICE_PASSWORD_X keeps the value")
		h.apply(first)
		if got, want := volumes(), id+" shop-m [main]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

func TestMountsFollowTheRelease(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		wantRunning := func(want string) {
			t.Helper()
			time.Sleep(time.Minute)
			synctest.Wait()
			var got []string
			for a := range h.server.Store.State().ReplicasOf("shop-db") {
				if got = append(got, string(a.Type)); a.Observed.State != cluster.AllocationHealthy {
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
		h.apply(first)
		if err := h.applySteps(h.translate(strings.Replace(second, "serve}", "crash}", 1)), 1000); err == nil {
			t.Fatal("a crash was applied")
		}
		wantRunning("main data /old")
		if app, err := h.client.App(t.Context(), "shop-db"); err != nil || app.URL != "shop-db.internal" {
			t.Errorf("a private service: %+v, %v", app, err)
		}
		h.wantNoChanges(first)
		h.apply(second)
		wantRunning("web data /new")
		res, err := h.client.Rollback(t.Context(), "shop-db", api.Rollback{})
		if err != nil || h.client.WatchDeployment(t.Context(), "shop-db", res.Deployment, nil) != nil {
			t.Fatal(err)
		}
		wantRunning("main data /old")
		h.apply(second)
		if wantRunning("web data /new"); h.configOf("shop-db")["OLD"] != "" {
			t.Error("a variable that the rollback restored has stayed")
		}

		h.wantPlan(strings.Replace(second, "db:", "pg:", 1), "belongs to service db, which is not in the file")
		h.apply(strings.Replace(second, "db: {", "pg: {x-paas: {app: shop-db}, ", 1))
		wantRunning("web data /new")
		h.apply("services: {pg: {image: y, ports: ['80'], scale: 2}}")
	})
}

func TestAPlanIDCoversTheValuesOfTheFile(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		const file = "services: {a: {image: x, environment: {V: one}}}"
		reviewed, _ := h.plan(h.translate(file))
		edited := h.translate(strings.Replace(file, "one", "two", 1))
		edited.IfPlan = reviewed.ID
		if _, err := h.client.PrepareProject(t.Context(), edited, nil); cluster.KindOf(err) != cluster.KindConflict {
			t.Errorf("got %v, want a conflict", err)
		}
	})
}

func TestRenamingAndPruningTellWhatHappensToData(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		const settings = "image: x, volumes: [/data], environment: {P: $SERVICE_PASSWORD_A}"
		h.apply("services: {a: {" + settings + "}, b: {image: x}}")
		renamed := "services: {c: {x-paas: {app: shop-a}, " + settings + "}, b: {image: x}}"
		h.wantPlan(renamed, "!subject:volume")
		h.apply(renamed)
		pruned := h.translate("services: {b: {image: x}}")
		pruned.Prune = true
		if _, got := h.plan(pruned); !strings.Contains(got, "its data is kept") || strings.Contains(got, "is lost") {
			t.Errorf("the plan: %s", got)
		}
	})
}

func TestTheOwnerOfASharedVolumeCanStayWithoutReplicas(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		const guest = "b: {image: x, volumes: [data:/data]}"
		h.apply("services: {a: {image: x, volumes: [data:/data]}, " + guest + "}")
		pruned := h.translate("services: {" + guest + "}")
		pruned.Prune = true
		if _, got := h.plan(pruned); !strings.Contains(got, "keep it in the file with deploy.replicas: 0") {
			t.Errorf("the plan: %s", got)
		}
		h.apply("services: {a: {image: x, deploy: {replicas: 0}}, " + guest + "}")
	})
}

func TestAVolumeChangesServicesInTwoApplies(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.apply("services: {a: {image: x, volumes: [data:/data]}}")
		const handed = "services: {a: {image: x}, b: {image: x, volumes: [data:/data]}}"
		h.wantPlan(handed, "volume data is still attached to service a")
		h.apply("services: {a: {image: x}}")
		h.apply(handed)
	})
}

func TestReplicasKeepTheirMountsWhileAReleaseCommandRuns(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.apply("services: {a: {image: x, volumes: [data:/old]}}")
		p, done := h.translate("services: {a: {image: x, volumes: [data:/new], x-paas: {release: [hang]}}}"), make(chan error)
		go func() { done <- h.applySteps(p, 1000) }()
		time.Sleep(time.Minute)
		st := h.server.Store.State()
		all := slices.Collect(st.ReplicasOf("shop-a"))
		if len(all) != 1 || all[0].Desired != cluster.DesiredRun || all[0].Mounts[0].Path != "/old" {
			t.Errorf("replicas: %+v", all)
		}
		if err := h.client.CancelDeployment(t.Context(), "shop-a", st.ActiveDeployment("shop-a").ID); err != nil || <-done == nil {
			t.Errorf("cancel: %v", err)
		}
	})
}

func TestAGivenOrExistingPasswordIsNeverReplaced(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		const file = "services: {db: {image: x, environment: {P: $SERVICE_PASSWORD_DB}}}"
		h.apply(strings.Replace(file, "$SERVICE_PASSWORD_DB", "known", 1))
		h.wantPlan(file, "it would replace the value of P")
		p := h.translate(file)
		p.Services[0].Variables["SERVICE_PASSWORD_DB"] = api.ServiceVariable{Kind: api.VariableAlphanumeric, Length: 32, Value: "known"}
		if err := h.applySteps(p, 1000); err != nil {
			t.Fatal(err)
		}
		h.wantNoChanges(file)
	})
}

func TestSkippingAServiceChangesNoOther(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.apply(plainShop)
		born := map[int64]bool{}
		for name, app := range h.server.Store.State().Members("shop") {
			born[app.Born()] = true
			h.wantNoChanges(strings.Replace(plainShop, "\n  "+name+":\n", "\n  "+name+":\n    profiles: [off]\n", 1))
		}
		if len(born) != 3 {
			t.Error("nodes cannot tell the apps apart")
		}
	})
}

func TestExportOfOrdinaryAppsPlansNoChange(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ctx := newHost(t), t.Context()
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			h.await("the rollout", func() bool {
				st := h.server.Store.State()
				return st.ActiveDeployment("blog") == nil && st.ActiveDeployment("wiki") == nil
			})
		}
		for _, app := range []cluster.AppName{"blog", "wiki", "empty"} {
			h.createApp(app)
			must(h.client.CreateVolume(ctx, app, api.CreateVolume{Name: "data"}))
			must(h.client.AttachVolume(ctx, app, "data", api.AttachVolume{Process: "web", Path: "/data"}))
			must(h.client.ChangeConfig(ctx, app, api.ChangeConfig{Set: map[string]cluster.Redacted{"KEY": "hunter2 $" + cluster.Redacted(app)}}))
		}
		h.mustDeploy("blog", procfile("web: ok\nworker: ok\nmail: ok\n"))
		must(h.client.DeployImage(ctx, "wiki", api.DeployImage{Image: "wiki:1"}, nil))
		must(h.client.AdjustProcess(ctx, "wiki", "web", api.AdjustProcess{MemoryBytes: 100 << 20, Check: &api.AdjustCheck{Path: "/up"}}))
		must(h.client.SetJob(ctx, "wiki", "cleanup", api.SetJob{Command: "ok", Cron: "@daily"}))
		if out, err := h.client.ExportProject(ctx, "", []cluster.AppName{"wiki"}); err != nil || !strings.Contains(fmt.Sprint(out.Notes), "cron jobs") {
			t.Errorf("the export does not name the job that it omits: %+v, %v", out, err)
		}
		must(h.client.Link(ctx, "blog", api.CreateLink{To: "wiki"}))
		must(h.client.SetAutoscale(ctx, "blog", "worker", cluster.Autoscale{Min: 1, Max: 3, CPUPercent: 50}))
		must(h.client.AddDomain(ctx, "blog", api.AddDomain{Host: "www.example.com"}))
		must(h.client.AddDomain(ctx, "blog", api.AddDomain{Host: "example.com", Redirect: "www.example.com"}))
		h.wantExportMatches("blog")
		file := h.wantExportMatches()

		h.apply(file) // adopts them
		h.wantExportMatches("wiki")
		h.apply(strings.Replace(file, "KEY: ${APP_BLOG_KEY}", "OTHER: x", 1))
		if config := h.configOf("blog"); config["KEY"] != "" || config["OTHER"] != "x" || config["WIKI_URL"] == "" || h.configOf("wiki")["KEY"] != "hunter2 $wiki" {
			t.Errorf("blog has %v", config)
		}
	})
}

func TestProjectsNeedTheRoleInAllTheirApps(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.apply(plainShop)
		h.apply("name: own\nservices: {x: {x-paas: {app: mine, code: push}}}")
		token, err := h.client.CreateToken(t.Context(), api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"mine"}})
		if err != nil {
			t.Fatal(err)
		}
		c := h.as(token.Text)
		for _, file := range []string{
			"services: {x: {image: x, environment: {P: $SERVICE_PASSWORD_APP}, x-paas: {app: mine}}}",
			"name: own\nservices: {new: {image: x}}",
			"name: own\nservices: {x: {image: x, x-paas: {app: mine, links: {shop-web: URL}}}}",
			"name: own\nservices: {x: {image: x, x-paas: {app: mine, tcp: [{port: 15000, allow: [192.0.2.1]}]}}}",
		} {
			if _, err := c.PrepareProject(t.Context(), h.translate(file), nil); err == nil ||
				!strings.Contains(err.Error(), "permission denied") && !namesARole.MatchString(err.Error()) {
				t.Errorf("%s: %v", file, err)
			}
		}
		if _, err := c.ExportProject(t.Context(), "shop", nil); cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("export: %v", err)
		}
	})
}

func TestVerdictNamesWhatTheProjectSurvives(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		g := newGroup(t, 3)
		leader, _ := g.leader()
		g[leader].wantPlan(plainShop, "verdict:{tolerates:", "pinned:[cache]", "!tolerates:nothing")
		g[leader].wantPlan("services: {a: {image: x, x-paas: {constraints: [name=node-1]}}}", "tolerates:nothing", "without node node-1, no node has room for a")
	})
}

// TestBadProjectsAreRefusedWithoutAPanic replaces each value of a request in turn.
func TestBadProjectsAreRefusedWithoutAPanic(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.apply(plainShop)
		data, _ := json.Marshal(h.translate(shopFile))
		for _, at := range regexp.MustCompile(`"[^"]*"|[0-9]+|true|\{[^{}]*\}`).FindAllIndex(data, -1) {
			for _, bad := range []string{`""`, `"../\u0000\u001b"`, "-1", "null"} {
				var p api.Project
				if json.Unmarshal(slices.Concat(data[:at[0]], []byte(bad), data[at[1]:]), &p) != nil {
					continue
				}
				if _, err := h.client.PlanProject(t.Context(), p); err != nil && cluster.KindOf(err) != cluster.KindInvalid {
					t.Errorf("%s as %s: %v", data[at[0]:at[1]], bad, err)
				}
			}
		}
		h.wantNoChanges(plainShop)
	})
}

// BenchmarkPlan translates and plans 100 services that all reach each other, before and after they exist.
func BenchmarkPlan(b *testing.B) {
	file := "services:\n"
	for i := range 100 {
		file += fmt.Sprintf("  s%d: {image: 'app:1', ports: ['80'], mem_reservation: 8m, environment: {A: a, P: $SERVICE_PASSWORD_%[1]d}}\n", i)
	}
	h := newHost(b)
	for _, name := range []string{"new", "existing"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if plan, err := h.client.PlanProject(b.Context(), h.translate(file)); err != nil || plan.Verdict == nil {
					b.Fatal(err, plan)
				}
			}
		})
		h.apply(file)
	}
}
