//go:build slow

package model

import (
	"cmp"
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/project"
)

// clone replaces the environment of the step's project. It copies the data if n is odd.
func (m *model) clone(_ cluster.AppName, n int) error {
	root := m.step.place.root()
	if p, exists := m.state().Project(root + "-qa"); exists && p.Cloning == "" && p.Parent != "" { // an unfinished one is continued
		if err := m.prepare(func() error { return m.destroyWithData(root + "-qa") }); err != nil {
			return err
		}
	}
	return m.cloneProject(api.CloneProject{From: root, Environment: "qa", CopyData: n%2 == 1}, n/2)
}

func (m *model) cloneProject(in api.CloneProject, entries int) error {
	name := in.From + "-qa"
	if err := m.freeNames(name); err != nil {
		return err
	}
	earlier := m.state().Members(name)
	for _, app := range m.state().Members(in.From) {
		if m.facts[m.label(app.Name)+" variable COLOR"] != "" {
			in.Inherit = []string{"COLOR"}
		}
	}
	backedUp, err := m.backUpForClone(in)
	if err != nil {
		return err
	}
	plan, err := m.client().PlanClone(m.ctx(), in)
	if err == nil {
		err = project.Refusal(&plan.ProjectPlan)
	}
	if err != nil {
		return err
	}
	in.IfPlan = plan.ID
	m.askPlan(&plan.ProjectPlan)
	err = m.wantMigrated(name, func() error { return cmp.Or(m.runTask(entries, api.TaskStep{Clone: &in}), m.settle()) })
	for service, app := range m.state().Members(name) {
		if source := m.state().Members(in.From)[service]; source != nil && earlier[service] == nil {
			m.inheritOutlived(m.label(app.Name), m.label(source.Name))
		}
	}
	if len(earlier) > 0 {
		return err
	}
	m.project(name).file = m.project(in.From).file
	for service, app := range m.state().Members(name) {
		m.inheritRules(m.label(app.Name), m.label(m.state().Members(in.From)[service].Name))
	}
	if err != nil {
		return cmp.Or(m.wantClosedClone(name), err)
	}
	return m.wantClone(in, backedUp)
}

// inheritRules expects that a clone has the rules that commands gave its source, and admits no further visitors.
func (m *model) inheritRules(clone, source string) {
	m.ownRules[clone], m.admitted[clone] = map[string]ownRule{}, m.admitted[source]
	for name, rule := range m.ownRules[source] {
		m.ownRules[clone][name] = ownRule{value: rule.value}
	}
}

// backUpForClone returns the content that each service of a clone must get.
func (m *model) backUpForClone(in api.CloneProject) (map[string]string, error) {
	backedUp := map[string]string{}
	for _, app := range m.state().MembersInOrder(in.From) {
		if _, err := m.mounted(app.Name); err != nil || !in.CopyData {
			continue
		}
		v, good, _, err := m.backUpAndDamage(app.Name)
		if err != nil {
			return nil, err
		}
		backedUp[serviceOf(app)] = good
		if app.Service != nil { // a restore first brings its backup up to date
			backedUp[serviceOf(app)] = m.diskOf(v).Read(v.ID)
		}
	}
	return backedUp, nil
}

// wantClosedClone requires that a clone admits no visitors before its setup job has succeeded.
func (m *model) wantClosedClone(name cluster.ProjectName) error {
	st := m.state()
	if web := st.Members(name)["web"]; web != nil && st.Members(name)["setup"] != nil && !m.project(name).file.has("private") && st.ServesWeb(web) && !m.closed(web.Name) {
		return fmt.Errorf("the clone has failed, but %s is not closed", web.Name)
	}
	return nil
}

// wantClone requires that a clone has each service of its source in one release, with the content of its backup or none.
func (m *model) wantClone(in api.CloneProject, backedUp map[string]string) error {
	st := m.state()
	for service, source := range st.Members(in.From) {
		app := st.Members(in.From + "-qa")[service]
		if source.Current == 0 {
			continue
		}
		if app == nil || app.Service == nil && (app.Latest != 1 || m.imageOf(app.Name) != m.imageOf(source.Name)) {
			return fmt.Errorf("the clone of %s is %+v", source.Name, app)
		}
		if _, err := m.mounted(source.Name); err == nil {
			if err := m.wantContent(app.Name, backedUp[service]); err != nil {
				return err
			}
		}
		if err := m.wantOperator(m.label(source.Name)); err != nil && in.CopyData {
			return err
		}
	}
	if p, _ := st.Project(in.From + "-qa"); p.Cloning != "" {
		return fmt.Errorf("the clone is %+v", p)
	}
	return nil
}

// writeData changes the volumes of an app and of its database. The facts then show whether any other volume has changed.
func (m *model) writeData(app cluster.AppName, _ int) error {
	db, err := m.databaseOf(app)
	for _, owner := range []cluster.AppName{app, db} {
		if v, none := m.mounted(owner); none == nil {
			m.write(v)
		}
	}
	return err
}

// promoteProject applies the code n to the other environment of the step's project, and promotes it from there.
func (m *model) promoteProject(_ cluster.AppName, n int) error {
	in := api.PromoteProject{From: m.step.place.root(), To: m.step.place.project()}
	if in.From == in.To {
		in.From += "-qa"
	}
	if _, err := m.populate(modelPlace(in.From + "/web")); err != nil {
		return err
	}
	f := m.project(in.From).file
	f.code = n
	if err := m.prepare(func() error { return m.applyFile(in.From, f, m.confirm) }); err != nil && !isRefusal(err) {
		return err
	}
	plan, err := m.client().PlanPromotion(m.ctx(), in)
	if err != nil {
		return err
	}
	before := m.state()
	in.Releases = plan.Releases()
	for _, s := range plan.Services {
		if s.Preview != nil {
			m.ask(s.To, "image")
			m.askShown(slices.DeleteFunc(s.Preview.Effects, func(e effect.Effect) bool {
				onlyInTarget := e.Kind == effect.SkipsMigration && before.Members(in.From)[e.Subject] == nil
				return e.Kind != effect.Regresses && e.Kind != effect.Opens && !onlyInTarget // a promotion must avoid the others
			}))
		}
	}
	if err := m.wantMigrated(in.To, func() error { return m.runTask(n/2, api.TaskStep{PromoteProject: &in}) }); err != nil {
		return err
	}
	for _, s := range plan.Services {
		if s.To == "" {
			continue
		}
		releases := m.state().LookupApp(s.To).Latest - before.LookupApp(s.To).Latest
		if planned := s.Preview != nil && s.Preview.Release != 0; planned && (releases != 1 || m.imageOf(s.To) != m.imageOf(s.From)) || !planned && releases != 0 {
			return fmt.Errorf("%s has got %d releases, and the plan is %+v", s.To, releases, s)
		}
	}
	return nil
}
