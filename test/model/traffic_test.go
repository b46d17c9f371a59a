//go:build slow

package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// ownRule is the value that a command has given a traffic rule, and the release that the app had then.
type ownRule struct {
	value   string
	release cluster.ReleaseVersion
}

// modelRules returns the names of the rules that the model sets, as in TrafficRules.HTTPSettings.
func modelRules() []string {
	return []string{"timeout", "idle-timeout", "max-body", "max-connections", "header"}
}

// valueOrNone returns a value for a rule, or for every fourth n the "" that removes it.
func valueOrNone(format string, n int) string {
	if n%4 == 0 {
		return ""
	}
	return fmt.Sprintf(format, n)
}

// setLimit changes one of modelRules.
func (m *model) setLimit(app cluster.AppName, n int) error {
	value := valueOrNone(servertest.Pick([]string{"%dm", "%dm", "%dM", "%d00", "X-Edition: %d"}, n), n%12)
	return m.setRule(app, servertest.Pick(modelRules(), n), value, servertest.Pick([]api.ChangeTraffic{{Timeout: &value}, {IdleTimeout: &value},
		{MaxBody: &value}, {MaxConnections: &value}, {SetHeaders: &[]string{cmp.Or(value, "X-Edition:")}}}, n))
}

func (m *model) setAllowlist(app cluster.AppName, n int) error {
	m.ask(app, toOpen)
	value := servertest.Pick([]string{"", commandClient, commandClient, commandClient}, n)
	return m.setRule(app, "allowlist", value, api.ChangeTraffic{Allow: new(strings.Fields(value))})
}

// blockBot sets or removes all rules about clients at once. No file of the model states them.
func (m *model) blockBot(app cluster.AppName, n int) error {
	m.ask(app, toOpen)
	bot := &api.Denied{Agents: []string{"ExampleBot"}, Paths: []string{"/wp-admin"}}
	if n%4 == 0 {
		return m.setRule(app, "bot", "", api.ChangeTraffic{Unblock: bot, LogAddress: new("full")})
	}
	return m.setRule(app, "bot", "blocked", api.ChangeTraffic{Block: bot, LogAddress: new("short")})
}

func (m *model) setPassword(app cluster.AppName, n int) error {
	m.ask(app, toOpen)
	user := servertest.Pick([]string{"", "guest"}, n)
	return m.setRule(app, "password", user, api.ChangeTraffic{User: &user})
}

func (m *model) setSignIn(app cluster.AppName, n int) error {
	m.ask(app, toOpen, "sign-in")
	return m.setRule(app, "sign-in", servertest.Pick([]string{"", "on", "except " + commandPath}, n), servertest.Pick([]api.ChangeTraffic{{SignIn: new(false)},
		{SignIn: new(true), Except: &[]string{}}, {SignIn: new(true), Except: &[]string{commandPath}}}, n))
}

func (m *model) setRule(app cluster.AppName, name, value string, in api.ChangeTraffic) error {
	m.title += fmt.Sprintf(" (%s %q)", name, value)
	if _, err := m.client().ChangeTraffic(m.ctx(), app, in); err != nil {
		return err
	}
	label := m.label(app)
	if m.ownRules[label] == nil {
		m.ownRules[label] = map[string]ownRule{}
	}
	m.ownRules[label][name] = ownRule{value, m.current(app).Version}
	return nil
}

// checkRules requires that each route has the timeouts, limits and headers that "paas traffic" shows, and a review app those
// of its parent. Each is that of the release's file, unless the file does not state it or a command has set it since.
func (m *model) checkRules(routes []cluster.Route) error {
	st := m.state()
	for _, rt := range routes {
		root := st.RootOf(st.LookupApp(rt.App))
		if root == nil || st.Temporary(root) || root.Current == 0 {
			continue
		}
		label, r := m.label(root.Name), m.current(root.Name)
		shown := m.views[label].traffic
		if routed := cmp.Or(rt.Traffic, &cluster.TrafficRules{}).HTTPSettings(); !slices.Equal(routed, shown.HTTPSettings()) {
			return fmt.Errorf("the route of %s%s has %v, but %s shows %v", rt.Host, rt.Path, routed, root.Name, shown.HTTPSettings())
		}
		if t := rt.Traffic; m.ownRules[label]["bot"].value != "" &&
			(t == nil || !t.DeniesAgents("ExampleBot") || !t.DeniesPaths("/wp-admin") || t.LogAddress != cluster.LogShortAddress) {
			return fmt.Errorf("the route of %s%s has lost its rules about clients: %v", rt.Host, rt.Path, t)
		}
		file := cmp.Or(r.Processes[cluster.ProcessWeb].Traffic, &cluster.TrafficRules{})
		for _, name := range modelRules() {
			own := m.ownRules[label][name]
			want := cmp.Or(file.HTTPSetting(name), own.value)
			if own.release == r.Version {
				want = own.value
			}
			if got := shown.HTTPSetting(name); got != want {
				return fmt.Errorf("%s of %s is %q, want %q", name, root.Name, got, want)
			}
		}
	}
	return nil
}
