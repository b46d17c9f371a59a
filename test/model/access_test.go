//go:build slow

package model

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/router/access"
)

// The allowlists of commands admit only commandClient, and those of files only fileClient. Likewise, they exempt different
// paths from sign-in.
const (
	commandClient, fileClient, otherClient = "198.51.100.9", "192.0.2.9", "203.0.113.9"
	commandPath, filePath                  = "/hook", "/admin"
)

// probe is a request without credentials. port is that of the container, or 0 for its main one.
type probe struct {
	client, path string
	port         int
}

func (probe) Get(string) []byte { return nil }

func (probe) Drop(string) {}

// admittedBy returns the probes that a router passes on to the replicas of a route.
func admittedBy(rt *cluster.Route) (all []probe) {
	rules := access.NewRules(rt, nil, nil)
	for _, client := range []string{commandClient, fileClient, otherClient} {
		for _, path := range []string{"/", commandPath, filePath} {
			p := probe{client, path, rt.Port}
			if len(rt.Upstreams) > 0 && (!rt.Traffic.RequiresSignIn() || rt.Traffic.Excepts(path)) &&
				(rules == nil || rules.Admit(netip.MustParseAddr(client), p, time.Now()).Reason == access.Admitted) {
				all = append(all, p)
			}
		}
	}
	return all
}

// checkAccess requires that the restrictions of commands hold, that an app admits more only on request, and that a copy of
// an app begins with no more visitors than its original.
func (m *model) checkAccess(routes []cluster.Route) error {
	st, before := m.state(), m.admitted
	m.admitted = map[string][]probe{}
	for app := range st.Apps() {
		if app.Current != 0 {
			m.admitted[m.label(app.Name)] = nil
		}
	}
	for _, rt := range routes {
		if probes := admittedBy(&rt); probes != nil {
			m.admitted[m.label(rt.App)] = append(m.admitted[m.label(rt.App)], probes...)
		}
	}
	var errs []error
	for app := range st.Apps() {
		label := m.label(app.Name)
		limit, limited := before[label]
		if original := m.originalOf(app); original != nil {
			limit, limited = m.admitted[m.label(original.Name)]
		}
		for _, p := range m.admitted[label] {
			if st.Temporary(app) { // a branch may serve on other ports
				p.port = 0
			}
			if rule := forbiddenBy(m.ownRules[label], p); rule != "" {
				errs = append(errs, fmt.Errorf("%s admits %v despite the %s that a command has set", app.Name, p, rule))
				break
			} else if limited && !slices.Contains(limit, p) && !m.allows(app.Name, toOpen) {
				errs = append(errs, fmt.Errorf("%s was opened to %v", app.Name, p))
				break
			}
		}
	}
	return errors.Join(errs...)
}

func forbiddenBy(own map[string]ownRule, p probe) string {
	switch {
	case own["allowlist"].value != "" && p.client != commandClient:
		return "allowlist"
	case own["password"].value != "":
		return "password"
	case own["sign-in"].value != "" && own["sign-in"].value != "except "+p.path:
		return "sign-in"
	}
	return ""
}

// originalOf returns the app that a review app or a service of a review environment stands for, or nil.
func (m *model) originalOf(app *cluster.App) *cluster.App {
	st := m.state()
	if p, _ := st.Project(projectOf(app)); p.Review != nil {
		return st.Members(p.Parent)[strings.Replace(serviceOf(app), renamedWeb, "web", 1)]
	} else if app.Child != nil {
		return st.RootOf(app)
	}
	return nil
}

// observeSignIn records the keys that routers have. No two apps share one.
func (m *model) observeSignIn(routes []cluster.Route) error {
	owners := map[string]cluster.AppName{}
	for _, rt := range routes {
		if rt.Traffic.RequiresSignIn() != (rt.SignIn != nil) {
			return fmt.Errorf("the sign-in key of %s does not match its rule", rt.Host)
		}
		if rt.SignIn == nil {
			continue
		}
		key := fmt.Sprintf("%x", rt.SignIn.Key)
		if other, used := owners[key]; used && other != rt.App {
			return fmt.Errorf("%s and %s have the same sign-in key", other, rt.App)
		}
		owners[key] = rt.App
		m.recordOptional(m.label(rt.App)+" sign-in", key)
	}
	return nil
}

// closed reports whether routers show an app's visitors a maintenance page.
func (m *model) closed(app cluster.AppName) bool {
	st := m.leader().Server.Store.State()
	set := st.RoutesOf(app, st.Coverage())
	return set != nil && len(set.Routes) > 0 && set.Routes[0].Maintenance
}
