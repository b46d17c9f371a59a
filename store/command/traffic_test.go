package command

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
)

func trafficRules() *cluster.TrafficRules {
	return &cluster.TrafficRules{User: "staging", PasswordHash: "$argon2id$x", Allow: []string{"192.0.2.0/24"},
		Deny: []string{"192.0.2.7/32"},
		Rate: cluster.Rate{Requests: 20, Per: time.Second}, Sticky: true}
}

func (g *commands) drawTraffic() Command {
	c := SetTraffic{By: g.by(), App: g.app()}
	if rapid.Bool().Draw(g.t, "rules") {
		c.Rules = &cluster.TrafficRules{User: pick(g.t, "user", "", "staging"), PasswordHash: pick(g.t, "password", "", "$argon2id$x"),
			Allow: []string{pick(g.t, "allow", "192.0.2.0/24", "bad")}, Sticky: rapid.Bool().Draw(g.t, "sticky")}
	}
	return c
}

func TestTrafficRules(t *testing.T) {
	r := withApp(t)
	r.deploy(1, cluster.DeploymentSucceeded)
	rules := func() cluster.TrafficRules {
		app, err := r.state.App("blog")
		if err != nil || app.Traffic == nil {
			return cluster.TrafficRules{}
		}
		return *app.Traffic
	}
	for code, bad := range map[string]cluster.TrafficRules{
		"user_name": {User: "a:b", PasswordHash: "x"}, "password": {User: "staging"}, "allow": {Allow: []string{"192.0.2.7"}},
		"deny": {Deny: []string{"example.com"}}, "rate": {Rate: cluster.Rate{Requests: 5, Per: time.Minute + 1}},
	} {
		r.refuse(SetTraffic{By: by(9), App: "blog", Rules: &bad}, cluster.KindInvalid, code)
	}
	r.must(SetTraffic{By: by(9), App: "blog", Rules: trafficRules()})
	if e := r.lastEvent(); !rules().Equal(*trafficRules()) || e.Action != "traffic.set" || strings.Contains(e.Text+e.After, "argon2id") {
		t.Errorf("rules are %+v, event %+v", rules(), e)
	}
	if route := r.state.Routes().Routes[0]; route.PasswordHash != "$argon2id$x" || route.Traffic.User != "staging" {
		t.Errorf("routers get %+v", route)
	}

	r.refuse(SetTraffic{By: by(9), App: "blog", Rules: &cluster.TrafficRules{Sticky: true},
		Expected: &cluster.TrafficRules{}}, cluster.KindConflict, "traffic_changed")

	r.must(SetTraffic{By: by(9), App: "blog"})
	if !rules().Empty() {
		t.Errorf("rules that were taken away: %v", rules())
	}
}

// The rules that users set by command, and the password, apply before and after a release with its own rules.
// The logs of released versions must replay to the same rules and events.
func TestRulesOfAReleaseReplaceAllOthersBelowTheLevelOfOrigins(t *testing.T) {
	r := withOlderApp(t)
	r.deploy(1, cluster.DeploymentSucceeded)
	own := cluster.TrafficRules{User: "staging", PasswordHash: "$argon2id$x", Deny: []string{"203.0.113.66/32"}}
	r.must(SetTraffic{By: by(9), App: "blog", Rules: &own})
	table := cluster.TrafficRules{Allow: []string{"10.9.9.9/32"}}
	with := release(5)
	p := with.Processes["web"]
	p.Traffic = &table
	with.Processes = map[cluster.ProcessType]cluster.Process{"web": p}
	deploy := func(c Command) func() { return func() { r.end(9, r.must(c).Deployment, cluster.DeploymentSucceeded) } }
	set := func(deny []string, sticky bool) func() {
		return func() {
			now := *r.app("blog").Traffic
			now.Deny, now.Sticky = deny, sticky
			r.must(SetTraffic{By: by(9), App: "blog", Rules: &now})
		}
	}
	for _, step := range []struct {
		name string
		do   func()
		want string
		says string // "": nothing
	}{
		{"a release with rules", deploy(with), "only from 10.9.9.9/32",
			"rules of paas.toml: only from 10.9.9.9/32; no longer: not from 203.0.113.66/32"},
		{"the same again", deploy(with), "only from 10.9.9.9/32", ""},
		{"one without", deploy(release(5)), "not from 203.0.113.66/32",
			"v4 has no traffic rules in paas.toml: not from 203.0.113.66/32; no longer: only from 10.9.9.9/32"},
		{"back to one with rules", deploy(Rollback{By: by(9), App: "blog", To: 2}), "only from 10.9.9.9/32",
			"rules of paas.toml: only from 10.9.9.9/32; no longer: not from 203.0.113.66/32"},
		{"a command meanwhile", set(nil, true), "only from 10.9.9.9/32; sticky sessions",
			"requests: password for staging; only from 10.9.9.9/32; sticky sessions"},
		{"a deploy after it", deploy(with), "only from 10.9.9.9/32", "rules of paas.toml; no longer: sticky sessions"},
		{"back to one without", deploy(Rollback{By: by(9), App: "blog", To: 1}), "not from 203.0.113.66/32; sticky sessions",
			"v7 has no traffic rules in paas.toml: not from 203.0.113.66/32; sticky sessions; no longer: only from 10.9.9.9/32"},
		{"a command", set(nil, false), "", "requests: password for staging"},
		{"no rules after it", deploy(release(5)), "", ""},
	} {
		before := r.state.Index()
		step.do()
		says := ""
		for e := range r.state.EventsSince(before) {
			if e.Action == "traffic.set" {
				says = e.Text
			}
		}
		want := strings.TrimSuffix("password for staging; "+step.want, "; ")
		if got := r.app("blog").Traffic; got.String() != want || got.PasswordHash != own.PasswordHash || says != step.says {
			t.Errorf("%s: %v, want %s\nthe event says %q, want %q", step.name, got, want, says, step.says)
		}
	}
}

func TestADeploymentRecordsItsChangeOfTheRules(t *testing.T) {
	for want, r := range []*replica{withOlderApp(t), withApp(t)} {
		file := cluster.TrafficRules{Allow: []string{"10.0.0.0/8"}}
		r.release(1, &file)
		r.release(2, &file)
		changes := slices.DeleteFunc(slices.Collect(r.state.Deployments("blog")), func(x *cluster.Deployment) bool {
			return x.TrafficChange == ""
		})
		if len(changes) != want {
			t.Errorf("%d deployments have changed the rules, want %d", len(changes), want)
		}
	}
}
