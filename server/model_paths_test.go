package server

import (
	"fmt"
	"strings"

	"paas/api"
	"paas/cluster"
)

// pathHost returns the default domain of blog or staging, and lets the step change the paths on it.
func (m *model) pathHost(n int) cluster.Hostname {
	root := pick(m.names[:], n)
	m.ask(root, "path")
	return m.leader().server.Store.State().Settings().Host(root)
}

func (m *model) addPath(app cluster.AppName, n int) error {
	return errorOf(m.client().AddDomain(m.ctx(), app, api.AddDomain{Host: m.pathHost(n), Path: "/api", Strip: n%3 == 0}))
}

func (m *model) removePath(app cluster.AppName, n int) error {
	return m.client().RemoveDomainPath(m.ctx(), app, m.pathHost(n), "/api")
}

// observePaths records which app the routers send each path to. A path ends with that app, or with that of its domain.
func (m *model) observePaths(before map[string]string) {
	st := m.leader().server.Store.State()
	for _, rt := range m.leader().server.fleet.Assigner().Routes(st).Table().Routes {
		if root := st.DefaultDomainOwner(rt.Host); rt.Path != "" && root != nil && root.Child == nil {
			m.facts[m.label(root.Name)+" path "+rt.Path] = fmt.Sprint(m.label(rt.App), " strip: ", rt.Strip)
		}
	}
	for key, value := range before {
		if app, _, isPath := strings.Cut(value, " strip: "); isPath && m.facts[app+" visitors"] == "" && m.facts[key] == "" {
			m.asked = append(m.asked, key)
		}
	}
}
