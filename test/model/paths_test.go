//go:build slow

package model

import (
	"fmt"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// pathHost returns the default domain of the single app near the step's place, and lets the step change the paths on it.
func (m *model) pathHost() (cluster.Hostname, error) {
	root, err := m.populate(placesAround(m.step.place.root())[4])
	m.ask(root, "path")
	return m.state().Settings().Host(root), err
}

func (m *model) addPath(app cluster.AppName, n int) error {
	host, err := m.pathHost()
	if err != nil {
		return err
	}
	return servertest.ErrorOf(m.client().AddDomain(m.ctx(), app, api.AddDomain{Host: host, Path: fmt.Sprint("/api", n%2), Strip: n%3 == 0}))
}

func (m *model) removePath(app cluster.AppName, n int) error {
	if err := m.prepare(func() error { return m.addPath(app, n) }); err != nil && !isRefusal(err) {
		return err
	}
	host, err := m.pathHost()
	if err != nil {
		return err
	}
	return m.client().RemoveDomainPath(m.ctx(), app, host, fmt.Sprint("/api", n%2))
}

// observePaths records which app the routers send each path to. A path ends with that app, or with that of its domain.
func (m *model) observePaths(routes []cluster.Route, before map[string]string) {
	st := m.state()
	for _, rt := range routes {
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
