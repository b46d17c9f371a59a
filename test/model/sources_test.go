//go:build slow

package model

import (
	"cmp"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

func (m *model) lastCommit(name cluster.ProjectName) cluster.SourceCommit {
	return *cmp.Or(cmp.Or(m.state().SourceOf(cluster.Unit{Project: name}), &cluster.Source{}).Last, &cluster.SourceCommit{})
}

// askCommit allows what a commit may do without approval.
func (m *model) askCommit(name cluster.ProjectName) {
	m.askFile(name)
	if db := m.state().Members(name)["db"]; db != nil {
		m.ask(db.Name, "size") // the file states its plan
	}
	if web := m.state().Members(name)["web"]; web != nil {
		m.ask(web.Name, "visitors") // its setup job may succeed
	}
}

// commit pushes files to the repository of a project, and connects that if necessary. It waits for the result.
func (m *model) commit(name cluster.ProjectName, files forgetest.Files, entries int) (cluster.SourceCommit, error) {
	p := m.project(name)
	notify := func() error { return servertest.ErrorOf(m.client().CheckProjectSource(m.ctx(), name)) }
	if p.repository == nil {
		p.repository = m.forge.Project(fmt.Sprint("team/code", m.next()))
		in := api.SourceSettings{RepositoryAccess: api.RepositoryAccess{URL: p.repository.URL, Token: forgetest.Token}}
		notify = func() error { return servertest.ErrorOf(m.client().SetProjectSource(m.ctx(), name, in)) }
	}
	files["compose.yaml"] += fmt.Sprintln("#", m.next())
	commit := p.repository.Commit("main", files)
	err := m.interrupt(entries, notify, func() bool { return m.lastCommit(name).Commit == commit && m.busy() == nil })
	return m.lastCommit(name), err
}

// push commits a file. That makes at most one release of each service, and changes nothing if it is held.
func (m *model) push(name cluster.ProjectName, f modelFile, entries int) error {
	files, p := m.render(name, f), m.project(name)
	before := m.state()
	p.pushed = f
	m.askCommit(name)
	return m.wantMigrated(name, func() error {
		last, err := m.commit(name, files, entries)
		for _, app := range before.Members(name) {
			if now := cmp.Or(m.state().LookupApp(app.Name), app); now.Latest > app.Latest+1 && !m.migrationFailed() {
				return fmt.Errorf("%s has gone from %s to %s", app.Name, app.Latest, now.Latest)
			}
		}
		if err != nil {
			return err
		}
		return m.resultOf(p, last)
	})
}

// resultOf returns a refusal unless a commit was deployed.
func (m *model) resultOf(p *modelProject, c cluster.SourceCommit) error {
	if c.State == cluster.CommitDeployed || m.migrationFailed() {
		p.file = p.pushed
	}
	if c.State != cluster.CommitDeployed {
		return cluster.Conflict("source", "the commit is %s: %s", c.State, c.Reason)
	}
	return nil
}

func (m *model) pushCommit(_ cluster.AppName, n int) error {
	name := m.step.place.project()
	return m.push(name, m.project(name).file.edited(m.step), n/2)
}

func (m *model) pushBrokenCommit(_ cluster.AppName, n int) error {
	m.frozen = true
	last, err := m.commit(m.step.place.project(), forgetest.Files{"compose.yaml": "services: [\n"}, n%12)
	if err == nil && last.State != cluster.CommitFailed {
		return fmt.Errorf("the broken commit is %s", last.State)
	}
	return err
}

// approveCommit approves the commit that waits. If there is none, it first pushes one that removes the service store.
func (m *model) approveCommit(_ cluster.AppName, n int) error {
	name := m.step.place.project()
	if m.lastCommit(name).State != cluster.CommitHeld {
		if _, err := m.populate(modelPlace(name + "/store")); err != nil {
			return err
		}
		if err := m.prepare(func() error { return m.push(name, m.project(name).file.edited(m.step).with("no-store"), 0) }); !isRefusal(err) {
			return fmt.Errorf("the removal of a service returns %v", err)
		}
	}
	held, err := m.client().HeldCommit(m.ctx(), name)
	if err != nil {
		return err
	}
	m.askPlan(held.Plan)
	m.confirm(held.Plan.Moves)
	return m.wantMigrated(name, func() error {
		if err := m.interrupt(n/2, func() error { return m.client().ApproveCommit(m.ctx(), name, api.ApproveCommit{ID: held.ID}) },
			func() bool { return m.busy() == nil }); err != nil {
			return err
		}
		return m.resultOf(m.project(name), m.lastCommit(name))
	})
}
