//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// rehearse tries a release command, which fails if n is odd. A Compose service takes no commands from a Procfile.
func (m *model) rehearse(app cluster.AppName, n int) error {
	files := map[string]string{"Procfile": fmt.Sprintf("web: ok\nrelease: exit %d\n", n%2)}
	fails := n%2 == 1
	if a := m.state().LookupApp(app); a != nil {
		if current, err := m.state().Release(app, a.Current); err == nil && current.Declaration != nil {
			fails = false
		}
	}
	return m.leavesNothing(app, func() error {
		_, err := m.client().DeploySource(m.ctx(), app, api.DeploySource{Archive: servertest.SourceArchive(m.t, files), Rehearse: api.RehearseIsolated}, nil)
		if fails && cluster.HasCode(err, "rehearsal.command") {
			return nil
		} else if fails && err == nil {
			return errors.New("a failing command has passed")
		}
		return err
	})
}

// rehearseInTask rehearses an image with a leader change, unless a rehearsal without one is refused.
func (m *model) rehearseInTask(app cluster.AppName, n int) error {
	in := api.DeployImage{Image: "web:9", Rehearse: api.RehearseIsolated}
	if err := m.leavesNothing(app, func() error { return servertest.ErrorOf(m.client().DeployImage(m.ctx(), app, in, nil)) }); err != nil {
		return err
	}
	since := m.state().Index()
	err := m.leavesNothing(app, func() error { return m.runTask(n/2, api.TaskStep{App: app, Image: &in}) })
	for e := range m.state().EventsSince(since) {
		if e.Action == "rehearsal.passed" {
			return err
		}
	}
	return cmp.Or(err, errors.New("the task has succeeded without a result"))
}

// leavesNothing requires that a rehearsal adds no fact, release, app or volume.
func (m *model) leavesNothing(app cluster.AppName, rehearse func() error) error {
	m.frozen = true
	before := m.state()
	err := rehearse()
	return cmp.Or(m.settle(), servertest.LeftOfRehearsal(before, m.state(), app), err)
}
