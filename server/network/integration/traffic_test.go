package integration

import (
	"strings"
	"sync"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

// A push lists the rules that it changes, and a command warns that the next push will undo it.
func TestRuleChangesWarnOfOverwrites(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		user, rate := "staging", "20/s"
		change := func(in api.ChangeTraffic) string {
			t.Helper()
			info, err := h.Client.ChangeTraffic(t.Context(), "blog", in)
			if err != nil {
				t.Fatal(err)
			}
			return strings.Join(info.Notes, "\n")
		}
		if notes := change(api.ChangeTraffic{User: &user, Rate: &rate}); notes != "" {
			t.Errorf("the first rules: %s", notes)
		}
		if notes := change(api.ChangeTraffic{User: &user}); notes != "the old password is no longer valid: browsers will prompt for the new one" {
			t.Errorf("another password: %q", notes)
		}
		for _, step := range []struct {
			allow, says string
		}{
			{"10.9.9.9/32", "rules of paas.toml: only from 10.9.9.9/32"}, {"10.9.9.9/32", ""},
			{"", "v3 has no traffic rules in paas.toml; no longer: only from 10.9.9.9/32"},
		} {
			files := servertest.Procfile("web: ok\n")
			if step.allow != "" {
				files["allow"] = step.allow
			}
			_, n, err := h.Deploy("blog", files)
			if err != nil || !strings.Contains(n.String(), step.says) || step.says == "" && strings.Contains(n.String(), "paas.toml") {
				t.Errorf("a push with %q: %v, want %q in\n%s", step.allow, err, step.says, n)
			}
			sticky := step.says == ""
			if notes := change(api.ChangeTraffic{Sticky: &sticky}); strings.Contains(notes,
				"the next deployment will restore the rules") {
				t.Errorf("a command after a push with %q: %q", step.allow, notes)
			}
		}
		h.MustDeploy("blog", map[string]string{"Procfile": "web: ok\n", "allow": "10.9.9.9/32"})
		if notes := change(api.ChangeTraffic{Allow: &[]string{}}); !strings.Contains(notes, "the next deployment will restore the rules") {
			t.Errorf("removing the file's allowlist: %q", notes)
		}
	})
}

// Concurrent changes of different rules do not overwrite each other.
func TestConcurrentRuleChangesAreAllKept(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		deny, rate, sticky := []string{"192.0.2.0/24"}, "20/s", true
		var all sync.WaitGroup
		for _, in := range []api.ChangeTraffic{{Deny: &deny}, {Rate: &rate}, {Sticky: &sticky}} {
			all.Go(func() {
				if _, err := h.Client.ChangeTraffic(t.Context(), "blog", in); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		info, err := h.Client.Traffic(t.Context(), "blog")
		if err != nil || len(info.Deny) != 1 || info.Rate.Requests != 20 || !info.Sticky {
			t.Errorf("rules are %+v, %v", info, err)
		}
	})
}

func TestCacheSetting(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		for _, c := range []struct {
			change api.ChangeTraffic
			want   cluster.TrafficRules
		}{
			{api.ChangeTraffic{Cache: new(true), CacheAll: new(true)}, cluster.TrafficRules{Cached: true}},
			{api.ChangeTraffic{Cache: new(false)}, cluster.TrafficRules{Uncached: true}},
			{api.ChangeTraffic{Cache: new(true)}, cluster.TrafficRules{}}, // "traffic unset cache" of released clients
		} {
			if got, err := h.Client.ChangeTraffic(t.Context(), "blog", c.change); err != nil || !got.Equal(c.want) {
				t.Errorf("got %+v, %v; want %+v", got, err, c.want)
			}
		}
		_, err := h.Client.ChangeTraffic(t.Context(), "blog", api.ChangeTraffic{Cache: new(false), CacheAll: new(true)})
		servertest.WantKind(t, err, cluster.KindInvalid, "cache")
	})
}

func TestDatabasesRefuseTrafficRules(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ctx := servertest.NewHost(t), t.Context()
		h.Propose(command.CreateService{By: control.Platform(), Name: "db", Path: "/data",
			Service: cluster.Service{Kind: "postgres", Version: "17", Port: 5432}})
		for _, change := range []api.ChangeTraffic{{User: new("staging")}, {Allow: &[]string{"192.0.2.0/24"}}, {Rate: new("5/s")}} {
			_, err := h.Client.ChangeTraffic(ctx, "db", change)
			servertest.WantKind(t, err, cluster.KindConflict, "service")
		}
		if _, err := h.Client.ChangeTraffic(ctx, "db", api.ChangeTraffic{User: new(""), Allow: &[]string{}}); err != nil {
			t.Errorf("old rules cannot be removed: %v", err)
		}
	})
}

func TestMaintenanceReturnsTheApp(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.MustDeploy("blog", servertest.Procfile("web: ok\n"))
		for _, on := range []bool{true, false} {
			if app, err := h.Client.SetMaintenance(t.Context(), "blog", api.SetMaintenance{On: on}); err != nil || (app.Maintenance != nil) != on {
				t.Errorf("on: %t; got %+v, %v", on, app, err)
			}
		}
	})
}
