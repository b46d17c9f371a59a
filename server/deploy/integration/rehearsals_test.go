//go:build slow

package integration

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/builder"
	"paas/cluster"
	"paas/server/servertest"
)

// newRehearsingHost returns a host on which blog runs with the database db, and has a link to the app mail.
func newRehearsingHost(t *testing.T) *servertest.Host {
	h := servertest.NewHostWithDatabases(t)
	h.Must(servertest.ErrorOf(h.Client.CreateService(t.Context(), api.CreateService{Kind: "valkey", Name: "db", Plan: "tiny"}, nil)))
	h.CreateApp("mail")
	h.CreateApp("blog")
	for _, to := range []cluster.AppName{"db", "mail"} {
		h.Must(servertest.ErrorOf(h.Client.Link(t.Context(), "blog", api.CreateLink{To: to})))
	}
	h.MustDeploy("blog", map[string]string{"Procfile": "web: ok old"})
	return h
}

// rehearse tries a Procfile in blog, and requires that nothing is left of that.
func rehearse(h *servertest.Host, ctx context.Context, mode api.RehearsalMode, procfile string, report func(api.Progress)) (*api.DeployResult, error) {
	h.T.Helper()
	before := h.Server.Store.State()
	source := servertest.SourceArchive(h.T, map[string]string{"Procfile": procfile, "report.cron": "* * * * *"})
	res, err := h.Client.DeploySource(ctx, "blog", api.DeploySource{Archive: source, Rehearse: mode}, report)
	servertest.PassTime(time.Minute)
	h.Must(servertest.LeftOfRehearsal(before, h.Server.Store.State(), "blog"))
	return res, err
}

// startedIn returns the replicas that an app has had.
func startedIn(h *servertest.Host, app cluster.AppName) []mesh.Assignment {
	h.Agent.Mu.Lock()
	defer h.Agent.Mu.Unlock()
	return slices.DeleteFunc(slices.Clone(h.Agent.Started), func(a mesh.Assignment) bool { return a.App != app })
}

func crashRelease(h *servertest.Host, release string) {
	h.Agent.Mu.Lock()
	defer h.Agent.Mu.Unlock()
	h.Agent.Crashing = []string{release}
}

func TestARehearsalRunsBothReleasesOnACopyAndNothingElse(t *testing.T) {
	for _, mode := range []api.RehearsalMode{api.RehearseIsolated, api.RehearseOutbound} {
		servertest.RunInBubble(t, string(mode), func(t *testing.T) {
			h := newRehearsingHost(t)
			volume := h.GiveVolume("data")
			h.Must(servertest.ErrorOf(h.Client.AdjustProcess(t.Context(), "blog", "web", api.AdjustProcess{Check: &api.AdjustCheck{Path: "/up"}})))
			servertest.PassTime(time.Minute)
			res, err := rehearse(h, t.Context(), mode, "web: ok new\nworker: ok\nreport: ok\nrelease: ok", func(p api.Progress) {
				st := h.Server.Store.State()
				if st.LookupApp("blog-rehearsal") != nil && st.RoutesOf("blog-rehearsal", cluster.Coverage{}) != nil {
					t.Error("the rehearsal has a route")
				}
			})
			h.Must(err)
			if r := res.Rehearsal; r == nil || r.CommandTook == nil || !r.NewChecked || !r.CurrentChecked || res.Deployment != "" {
				t.Fatalf("%+v", res)
			}
			var commands []string
			production := startedIn(h, "blog")[0]
			for _, a := range startedIn(h, "blog-rehearsal") {
				commands = append(commands, strings.Join(a.Process.Command, " "))
				if len(a.Links) != 1 || a.Links[0].To != "blog-rehearsal-db" || a.Links[0].Host != "db.internal" ||
					a.Env["REDIS_URL"] != production.Env["REDIS_URL"] || a.Mounts[0].Volume == volume.ID ||
					a.Isolated != (mode == api.RehearseIsolated) || !strings.HasPrefix(string(a.Hosts[0]), "blog.") {
					t.Errorf("%+v", a)
				}
			}
			if !slices.Equal(commands, []string{"ok new", "ok old"}) || !startedIn(h, "blog-rehearsal-db")[0].Isolated || production.Isolated {
				t.Errorf("it has started %q, or the wrong containers are isolated", commands)
			}
		})
	}
}

func TestARehearsalGetsTheReferencesOfProduction(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := newRehearsingHost(t)
		h.Configure("blog", "SELF:=${PAAS_APP_URL} ${DYNO}:${PORT}")
		h.Must(servertest.ErrorOf(rehearse(h, t.Context(), api.RehearseIsolated, "web: ok new", nil)))
		got, want := startedIn(h, "blog-rehearsal")[0].Env["SELF"].Reveal(), h.Agent.Env("blog", "web.1")["SELF"].Reveal()
		if got != want || !strings.HasSuffix(got, " web.1:8080") {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestTheCurrentReleaseGetsLittleMoreThanTheKnownTimeToStart(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := newRehearsingHost(t)
		h.Must(servertest.ErrorOf(h.Client.AdjustProcess(t.Context(), "blog", "web", api.AdjustProcess{Check: &api.AdjustCheck{Path: "/up"}})))
		servertest.PassTime(time.Minute)
		h.Must(servertest.ErrorOf(rehearse(h, t.Context(), api.RehearseIsolated, "web: boot gate", func(p api.Progress) {
			if strings.HasPrefix(p.Text, "Starting the new release") {
				time.AfterFunc(5*time.Second, func() { h.Agent.OpenGate("gate") })
			}
		})))
		if boot := startedIn(h, "blog-rehearsal")[1].Process.Check.Boot; (boot - 30*time.Second).Abs() > 2*time.Second {
			t.Errorf("its boot limit is %s", boot)
		}
	})
}

func TestAFailedRehearsalNamesItsStep(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := newRehearsingHost(t)
		crashRelease(h, "blog-rehearsal v2")
		for code, procfile := range map[string]string{"rehearsal.command": "web: ok\nrelease: exit 3",
			"rehearsal.new": "web: crash 1\nrelease: ok", "rehearsal.current": "web: ok\nrelease: ok"} {
			if _, err := rehearse(h, t.Context(), api.RehearseIsolated, procfile, nil); !cluster.HasCode(err, code) {
				t.Errorf("want %s: %v", code, err)
			}
		}
		if app, err := h.Client.App(t.Context(), "blog"); err != nil || app.Status().Health() != api.AppHealthy {
			t.Errorf("%+v, %v", app, err)
		}
	})
}

func TestAnInterruptedRehearsalIsRemoved(t *testing.T) {
	for fragment, interrupt := range map[string]func(*servertest.Host, context.CancelFunc){
		"cancel":   func(_ *servertest.Host, leave context.CancelFunc) { leave() },
		"95% full": func(h *servertest.Host, _ context.CancelFunc) { h.Measured(5) },
		"was destroyed": func(h *servertest.Host, _ context.CancelFunc) {
			h.Must(h.Client.DestroyApp(h.T.Context(), "blog-rehearsal", "blog-rehearsal"))
		},
	} {
		servertest.RunInBubble(t, fragment, func(t *testing.T) {
			h := newRehearsingHost(t)
			ctx, leave := context.WithCancel(t.Context())
			defer leave()
			time.AfterFunc(2*time.Minute, func() {
				image := h.Server.Store.State().LookupApp("blog-rehearsal").Rehearsal().Images[0]
				h.Images.Mu.Lock()
				if !h.Images.Retained[image] {
					t.Error("the image is not kept")
				}
				h.Images.Mu.Unlock()
				interrupt(h, leave)
			})
			_, err := rehearse(h, ctx, api.RehearseIsolated, "web: ok\nrelease: hang", nil)
			if err == nil || !strings.Contains(err.Error(), fragment) {
				t.Error(err)
			}
		})
	}
}

func TestARefusedRehearsalSaysWhy(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := newRehearsingHost(t)
		try := func(mode api.RehearsalMode) error {
			return servertest.ErrorOf(rehearse(h, t.Context(), mode, "web: ok\nrelease: ok", nil))
		}
		h.WantError(try("yes"), cluster.KindInvalid, "isolated or outbound")
		h.Configure("blog", `LEGACY={"new": "redis://db.internal", "old": "postgres://app:x@old.example.com/app"}`)
		h.WantError(try(api.RehearseOutbound), cluster.KindConflict, "LEGACY names a database that is not copied")
		h.Scale("blog", "web", 13)
		servertest.PassTime(time.Minute)
		h.WantError(try(api.RehearseIsolated), cluster.KindUnplaceable, "64 MiB free, needs 128 MiB")
		h.Must(servertest.ErrorOf(h.Client.Unlink(t.Context(), "blog", "db")))
		servertest.PassTime(time.Minute)
		h.WantError(try(api.RehearseIsolated), cluster.KindConflict, "no managed database")
	})
}

const gatedFile = `
services:
  web:
    image: web:1
    ports: ["3000"]
    environment: {QUEUE: $SERVICE_DATABASE_URL_DB, MODE: a}
    configs: [{source: settings, target: /etc/settings}]
    x-paas: {release: ok, rehearse: true}
  db: {image: valkey/valkey, x-paas: {managed: {plan: tiny}}}
  other: {image: valkey/valkey, x-paas: {managed: {plan: tiny}}}
configs:
  settings: {content: "a=1"}
`

func TestTheGateOfAServiceCoversEachNewMigration(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.WantPlan(gatedFile, "a rehearsal must pass first")
		h.WantPlan(strings.Replace(gatedFile, "release: ok, ", "", 1), "rehearse has no effect")
		h.WantPlan(`services: {web: {image: "web:1", x-paas: {release: ok, rehearse: true}}}`, "no managed database")
		h.Apply(gatedFile)
		a := startedIn(h, "shop-web-rehearsal")[0]
		if len(a.Links) != 1 || !slices.Contains(a.Process.Container.ExtraHosts, "db="+a.Links[0].Address().String()) || len(a.Files) != 1 {
			t.Errorf("%+v", a)
		}
		crashRelease(h, "shop-web-rehearsal v1")
		h.Apply(strings.Replace(gatedFile, "MODE: a", "MODE: b", 1))
		for old, next := range map[string]string{"release: ok": "release: ok again", "a=1": "a=2", "web:1": "web:2"} {
			if old == "web:1" {
				h.Images.Renew(next)
				h.Images.BaseFor(builder.Request{Renew: time.Now()}) // the next image has another digest
			}
			err := h.ApplySteps(h.Translate(strings.Replace(gatedFile, old, next, 1)), 1000)
			h.WantError(err, cluster.KindRolloutFailed, "in the rehearsal")
			if h.LatestOf("shop-web") != 2 {
				t.Fatalf("%s was released", next)
			}
		}
		if builds, err := h.Client.Builds(t.Context(), "shop-web"); err != nil || !strings.Contains(builds[0].Failure, "in the rehearsal") {
			t.Errorf("%+v, %v", builds, err)
		} else if b := builds[0]; b.Cause != cluster.CauseRehearsal || b.Excerpt.Headline() != "cannot find module ./config/prod" {
			t.Errorf("the build has the cause %q and the excerpt %+v: %s", b.Cause, b.Excerpt, b.Failure)
		}
		if app, err := h.Client.App(t.Context(), "shop-web"); err != nil || app.StatusText() != "rehearsal failed" {
			t.Errorf("%+v, %v", app, err)
		}
	})
}

func TestTheGateCoversAServiceThatRunsOnce(t *testing.T) {
	const file = `
services:
  migrate: {image: "web:1", command: exit 0, environment: {QUEUE: $SERVICE_DATABASE_URL_DB}, x-paas: {schedule: once, rehearse: true}}
  db: {image: valkey/valkey, x-paas: {managed: {plan: tiny}}}
`
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHostWithDatabases(t)
		h.Apply(file)
		err := h.ApplySteps(h.Translate(strings.Replace(file, "exit 0", "exit 3", 1)), 1000)
		h.WantError(err, cluster.KindRolloutFailed, "in the rehearsal")
		if h.LatestOf("shop-migrate") != 1 {
			t.Error("it was released")
		}
	})
}

func TestARehearsalGrantsNoRoleInItsCopyAndBlocksNoChange(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := newRehearsingHost(t), t.Context()
		ann := h.Invite(api.CreateUser{Name: "ann", Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleOwner}})
		h.MustDeploy("mail", map[string]string{"Procfile": "web: ok"})
		source, done := servertest.SourceArchive(t, map[string]string{"Procfile": "web: boot gate"}), make(chan error)
		go func() {
			done <- servertest.ErrorOf(ann.DeploySource(ctx, "blog", api.DeploySource{Archive: source, Rehearse: api.RehearseIsolated}, nil))
		}()
		h.Await("the new release starts", func() bool { return len(startedIn(h, "blog-rehearsal")) > 0 })
		h.WantError(servertest.ErrorOf(ann.ServiceURL(ctx, "blog-rehearsal-db")), cluster.KindForbidden, "")
		h.Must(servertest.ErrorOf(ann.RenameApp(ctx, "blog", api.RenameApp{Name: "journal"})))
		h.Agent.OpenGate("gate")
		h.Must(<-done)

		res, err := h.Client.Promote(ctx, "journal", api.Promote{From: "mail", Rehearse: api.RehearseIsolated}, nil)
		if err != nil || res.Rehearsal == nil || h.LatestOf("journal") != 1 {
			t.Errorf("the promotion: %+v, %v", res, err)
		}
	})
}
