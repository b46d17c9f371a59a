package services

import (
	"strings"
	"testing"

	"paas/cluster"
)

func TestAReleaseKeepsItsConnectionLimit(t *testing.T) {
	for _, c := range []struct {
		kind        string
		limit, want int // want is -1 for a refusal
	}{
		{"postgres", 0, 25}, {"postgres", 10, 10}, {"mariadb", 64, 64}, {"valkey", 0, 25},
		{"postgres", 9, -1}, {"postgres", -1, -1}, {"mariadb", 65, -1}, {"valkey", 20, -1},
	} {
		r, _ := Find(c.kind)
		s, _ := r.Service("")
		plan, err := r.WithConnections(plans[0], c.limit)
		if c.want < 0 {
			if cluster.KindOf(err) != cluster.KindInvalid {
				t.Errorf("%+v: got %v", c, err)
			}
			continue
		}
		processes, _ := r.Release(s, plan)
		release := &cluster.Release{Processes: processes}
		if got := PlanOf(s, release); err != nil || got != plan || got.ConnectionLimit() != c.want || r.Outdated(s, release) {
			t.Errorf("%+v: got %+v, %v", c, got, err)
		}
	}
}

func TestReplicasThatCanExceedTheConnectionLimitAreWarnedOf(t *testing.T) {
	type formation = map[cluster.ProcessType]int
	scalesTo := func(n int) map[cluster.ProcessType]cluster.Autoscale {
		return map[cluster.ProcessType]cluster.Autoscale{"web": {Min: 1, Max: n}}
	}
	pooled := []cluster.Link{{To: "db", Pool: true}}
	for name, c := range map[string]struct {
		kind string
		blog cluster.App
		want string
	}{
		"few replicas":       {"postgres", cluster.App{Formation: formation{"web": 2, "worker": 1}}, ""},
		"many replicas":      {"postgres", cluster.App{Formation: formation{"web": 2, "worker": 2}}, "scale db --connections 73"},
		"none reserved":      {"mariadb", cluster.App{Formation: formation{"web": 2, "worker": 2}}, ""},
		"autoscaling":        {"mariadb", cluster.App{Autoscale: scalesTo(9)}, "up to 10 replicas"},
		"more than the plan": {"postgres", cluster.App{Autoscale: scalesTo(99)}, "raise the plan"},
		"stopped":            {"postgres", cluster.App{Autoscale: scalesTo(9), Stopped: []cluster.ProcessType{"web"}}, ""},
		"pool offered": {"postgres", cluster.App{Autoscale: scalesTo(9)}, "and 130 during a deployment; keep pools smaller, or raise the limit: " +
			"paas databases scale db --connections 133\nto need fewer connections to db, add a connection pool"},
		"pooled":    {"postgres", cluster.App{Autoscale: scalesTo(79), Links: pooled}, ""},
		"full pool": {"postgres", cluster.App{Autoscale: scalesTo(99), Links: pooled}, "the pool of db accepts 1000 clients, but up to 124 replicas"},
		"no limit":  {"valkey", cluster.App{Autoscale: scalesTo(99)}, ""},
	} {
		r, _ := Find(c.kind)
		s, _ := r.Service("")
		processes, _ := r.Release(s, plans[1])
		d := new(cluster.State).Draft(1)
		d.PutApp(cluster.App{Name: "db", Service: &s, Current: 1})
		d.PutRelease(cluster.Release{App: "db", Version: 1, Processes: processes})
		c.blog.Name = "blog"
		for _, app := range []cluster.App{c.blog, {Name: "shop"}} { // shop has 1 replica
			app.Current = 1
			if app.Links == nil {
				app.Links = []cluster.Link{{To: "db"}}
			}
			d.PutApp(app)
			d.PutRelease(cluster.Release{App: app.Name, Version: 1,
				Processes: map[cluster.ProcessType]cluster.Process{"web": {}, "worker": {}, "release": {}}})
		}
		for _, asked := range []cluster.AppName{"db", "blog", "shop"} {
			got := ConnectionWarnings(d.State(), asked).String()
			if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
				t.Errorf("%s: %s has the warning %q, want %q", name, asked, got, c.want)
			}
		}
	}
}

func TestOnlyAServiceWithThePoolStartsIt(t *testing.T) {
	r, _ := Find("postgres")
	plain, _ := r.Service("")
	pooled, err := r.WithExtensions(plain, []string{"pool"})
	if err != nil {
		t.Fatal(err)
	}
	for want, s := range map[bool]cluster.Service{false: plain, true: pooled} {
		processes, _ := r.Release(s, plans[0])
		script := strings.Join(processes[s.Process()].Command, " ")
		if strings.Contains(script, "start_pool; start;") != want || strings.Contains(script, "pgbouncer") != want {
			t.Errorf("with the extensions %v, the script starts the pool: %t", s.Extensions, !want)
		}
	}
}
