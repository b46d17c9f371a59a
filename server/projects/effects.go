package projects

import (
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/store/command"
)

// simulate applies a command to the private state of a plan, and records the effects that the store will find in the apply.
func (p *pass) simulate(c command.Command) (err error) {
	var found effect.List
	p.st, found, err = command.Try(p.st, c)
	for _, e := range found {
		runsFirst := e.Kind == effect.SkipsMigration && p.service(e.Subject) != nil // a plan runs nothing, but its apply does
		if !runsFirst && !slices.Contains(p.effects, e) {
			p.effects = append(p.effects, e)
		}
	}
	return err
}

// resize records a change of a managed database. That takes several steps on its node, so a plan cannot simulate it.
func (p *pass) resize(s *service, subject, from, to string) {
	s.record(change, subject, "%s → %s", from, to)
	p.effects = append(p.effects, effect.Effect{Kind: effect.Resizes, App: s.plan.App, Subject: subject,
		Text: fmt.Sprintf("changes the %s of database %s: %s → %s", subject, s.Name, from, to)})
}

// noteProject adds what the user may not expect of a project of this name.
func noteProject(st *cluster.State, plan *api.ProjectPlan) {
	project, _ := st.Project(plan.Project)
	parent, _ := st.Project(project.Parent)
	plan.Parent, plan.ParentRoles = project.Parent, len(parent.Roles) > 0
	if project.FormerConfigs != nil && len(st.Members(project.Name)) == 0 {
		plan.Notes = append(plan.Notes, api.PlanNote{Text: "the shared variables of the destroyed project of this name are not used",
			Hint: "if its data needs them, create the project, and run: paas projects restore-config " + string(project.Name)})
	}
}

func confirmWithApply(err error, name cluster.ProjectName) error {
	return effect.ConfirmWith(err, "paas apply --confirm "+string(name))
}
