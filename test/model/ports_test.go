//go:build slow

package model

import (
	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// modelPort returns one of two ports with the same number, for which the apps compete.
func modelPort(n int) cluster.PublicPort {
	return cluster.PublicPort{Public: 5353, UDP: n%2 == 0, Allow: []string{"192.0.2.0/24"}}
}

func (m *model) openPort(app cluster.AppName, n int) error {
	m.ask(app, modelPort(n).Title())
	return servertest.ErrorOf(api.OpenPublicPort(m.ctx(), m.client(), app, modelPort(n)))
}

func (m *model) closePort(app cluster.AppName, n int) error {
	if err := m.prepare(func() error { return m.openPort(app, n) }); err != nil && !isRefusal(err) {
		return err
	}
	m.ask(app, modelPort(n).Title())
	return api.ClosePublicPort(m.ctx(), m.client(), app, modelPort(n))
}
