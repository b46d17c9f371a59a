//go:build slow

package model

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/servertest"
)

// consent is a user's answer to the question that a preview raises.
type consent func(moves []api.DataMove) bool

func decline([]api.DataMove) bool { return false }

// confirm allows exactly the moves of a preview.
func (m *model) confirm(moves []api.DataMove) bool {
	for _, move := range moves {
		m.askData(move.App, move.At)
		if !strings.HasPrefix(move.At, "/") {
			m.ask(move.App, toCross)
		}
	}
	return true
}

// rollbackTo chooses among the earlier releases of an app, the newest first. It omits those of retryWithAVariable, whose
// code crashes wherever its variable is missing.
func (m *model) rollbackTo(app cluster.AppName, n int) api.Rollback {
	releases := slices.DeleteFunc(slices.Collect(m.state().Releases(app)), func(r *cluster.Release) bool {
		return r.Version == m.current(app).Version || slices.ContainsFunc(slices.Collect(maps.Values(r.Processes)),
			func(p cluster.Process) bool { return servertest.Pick(p.Command, 0) == "needs" })
	})
	slices.Reverse(releases)
	r := cmp.Or(servertest.Pick(releases, n%12), &cluster.Release{})
	m.title += " to " + r.Version.String()
	if r.State == cluster.ReleaseFailed {
		m.askFirstDatabase(app) // its first link is tried again
	}
	return api.Rollback{To: r.Version, Again: r.State == cluster.ReleaseFailed}
}

func (m *model) rollBack(app cluster.AppName, n int) error {
	in := m.rollbackTo(app, n)
	if in.SkipReleaseCommand = !in.Again && n%5 == 4; !in.SkipReleaseCommand {
		return m.rollBackWith(app, in, decline)
	}
	m.title += " without its release command"
	err := m.rollBackWith(app, in, decline)
	m.programs.With(func() {
		if slices.ContainsFunc(m.programs.Migrated, func(a mesh.Assignment) bool { return a.App == app && a.Type == cluster.ProcessRelease }) {
			err = errors.New("the release command has run")
		}
	})
	return err
}

func (m *model) rollBackAndConfirm(app cluster.AppName, n int) error {
	return m.rollBackWith(app, m.rollbackTo(app, n), m.confirm)
}

func (m *model) rollBackCode(app cluster.AppName, n int) error {
	in := m.rollbackTo(app, n)
	in.KeepConfig = true
	return m.rollBackWith(app, in, decline)
}

func (m *model) rollBackWith(app cluster.AppName, in api.Rollback, answer consent) error {
	p, refusal := m.preview(app, api.PreviewRequest{Rollback: &in})
	if refusal == nil {
		in.MoveData, in.Shown = answer(p.Moves) && len(p.Moves) > 0, p.Shown()
	}
	m.askRollback(app, in)
	return m.compareWith(app, p, refusal, func() error { return servertest.ErrorOf(m.client().Rollback(m.ctx(), app, in)) })
}

// askRollback allows the code and the variables of another release. The present image counts as rejected once it is replaced,
// unless the rollback undoes another or repeats a failed release.
func (m *model) askRollback(app cluster.AppName, in api.Rollback) {
	m.ask(app, "image", toRegress)
	if !in.KeepConfig {
		m.ask(app, "variable", "shared variable")
		m.askMissingGroups(app)
	}
	if in.Again {
		m.ask(app, "group", "detection")
	}
	for r := range m.state().Releases(app) {
		if _, same := r.Processes[m.processOf(app)]; !same { // settings end with their process type, and return with its release
			m.ask(app, "size", "check")
		}
	}
	label := m.label(app)
	if !m.unlinked[label] { // a file has removed the variable
		m.askFirstDatabase(app)
	}
	if to, err := m.state().Release(app, in.To); err == nil {
		_, undoes := m.rejected[label+" "+to.Image.Digest]
		m.rejected[label+" "+m.imageOf(app)] = !undoes && !in.Again
	}
}
