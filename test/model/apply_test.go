//go:build slow

package model

import (
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/project"
	"paas/project/compose"
	"paas/server/servertest"
)

func (m *model) applyEdits(cluster.AppName, int) error {
	name := m.step.place.project()
	return m.applyFile(name, m.project(name).file.edited(m.step), decline)
}

func (m *model) applyAndConfirm(cluster.AppName, int) error {
	name := m.step.place.project()
	return m.applyFile(name, m.project(name).file.edited(m.step), m.confirm)
}

// prune takes web out of the file if n is a multiple of 3, and else store.
func (m *model) prune(_ cluster.AppName, n int) error {
	name := m.step.place.project()
	return m.applyFile(name, m.project(name).file.with(servertest.Pick([]string{"no-web", "no-store", "no-store"}, n)), m.confirm)
}

// applyFile applies a file, which becomes the project's unless it is refused.
func (m *model) applyFile(name cluster.ProjectName, f modelFile, answer consent) error {
	err := m.wantMigrated(name, func() error { return m.applyProject(m.load(name, f), answer) })
	if !isRefusal(err) || m.migrationFailed() {
		m.project(name).file = f
	}
	return err
}

func (m *model) applyProject(file *compose.Result, answer consent) error {
	file.Project.Prune = true
	plan, err := m.client().PlanProject(m.ctx(), file.Project)
	if err != nil {
		return err
	}
	if refusal := project.Refusal(plan); refusal != nil {
		if len(plan.Refusals) > 0 && servertest.ErrorOf(m.client().PrepareProject(m.ctx(), file.Project, nil)) == nil {
			return fmt.Errorf("a plan with refusals was applied: %v", refusal)
		}
		return refusal
	}
	m.askPlan(plan)
	file.Project.MoveData = answer(plan.Moves) && len(plan.Moves) > 0
	return m.compareWithPlan(plan, func() error {
		return servertest.ErrorOf(project.ApplyInTask(m.ctx(), m.client(), file, plan, func(string) func(api.Progress) { return func(api.Progress) {} }))
	})
}

// askFile allows the changes that any file may make to the services of a project, even if no user is present.
func (m *model) askFile(name cluster.ProjectName) {
	for service, app := range m.state().Members(name) {
		if service == "store" && m.project(name).pushed.has("shared") { // its command has the variable
			m.ask(app.Name, "shared variable")
		}
		if !app.Project.Adopted {
			m.ask(app.Name, "image", "variable FROM_FILE", "update policy", "URL")
			m.askFirstDatabase(app.Name)
		}
	}
}

// askPlan allows what a user has seen in a plan, and need not confirm.
func (m *model) askPlan(plan *api.ProjectPlan) {
	m.askFile(plan.Project)
	m.askShown(plan.Effects)
	for _, s := range plan.Services {
		if slices.ContainsFunc(s.Changes, func(c api.PlanChange) bool { return c.Subject == "visitors" }) {
			m.ask(s.App, "visitors")
		}
		if slices.ContainsFunc(s.Changes, func(c api.PlanChange) bool { return c.Subject == "plan" }) {
			m.ask(s.App, "size")
		}
		if s.Action == api.ActionDestroy {
			m.ask(s.App, "")
		}
	}
}

// applyWithSetup gives the web service a setup job. The service is new if n is a multiple of 4.
func (m *model) applyWithSetup(_ cluster.AppName, n int) error {
	if n%4 == 0 {
		if err := m.prepare(func() error { return m.prune("", 0) }); err != nil {
			return err
		}
	}
	name := m.step.place.project()
	web := m.state().Members(name)["web"]
	waits := web == nil || web.Maintenance != nil
	err := m.applyFile(name, m.project(name).file.edited(m.step).with("setup").without("no-web").without("private"), m.confirm)
	if err != nil && !m.migrationFailed() {
		return err
	}
	web = m.state().Members(name)["web"]
	if got, want := m.closed(web.Name), waits && err != nil; got != want && m.state().ServesWeb(web) {
		return fmt.Errorf("%s is closed to visitors: %t, want %t", web.Name, got, want)
	}
	return err
}

// applyWithSeed applies a service that exits, twice and with a change of the leader in between.
func (m *model) applyWithSeed(app cluster.AppName, n int) error {
	name := m.step.place.project()
	var runs []cluster.AllocationID
	for i := range 2 {
		if err := m.applyFile(name, m.project(name).file.with("seed"), m.confirm); err != nil {
			return err
		}
		m.checkpoint()
		for replica := range m.state().ReplicasOf(m.state().Members(name)["seed"].Name) {
			runs = append(runs, replica.ID)
		}
		if i == 0 {
			if err := m.prepare(func() error { return m.changeLeader(app, n) }); err != nil {
				return err
			}
		}
	}
	if len(runs) != 2 || runs[0] != runs[1] {
		return fmt.Errorf("the seed ran as %v", runs)
	}
	return nil
}
