package control

import (
	"cmp"
	"context"
	"fmt"

	"paas/api/rest"
	"paas/cluster"
	"paas/store/command"
)

// FindProject returns the current state and a project in which the caller has a role. A caller without that role does not
// learn whether the project exists.
func (p *Plane) FindProject(ctx context.Context, name cluster.ProjectName, role cluster.Role) (*cluster.State, cluster.Project, error) {
	st, err := p.ReadState(ctx)
	if err != nil {
		return nil, cluster.Project{}, err
	}
	if err := name.Validate(); err != nil {
		return nil, cluster.Project{}, err
	}
	project, err := st.FindProject(name)
	project.Protected = st.ProjectProtected(project)
	return st, project, cmp.Or(rest.ActorFrom(ctx).NeedProject(role, project), err)
}

// AsMemberOf returns ctx for work that a commit starts in a project. The control plane is its actor, but has only a role
// in that project.
func AsMemberOf(ctx context.Context, st *cluster.State, name cluster.ProjectName, role cluster.Role) context.Context {
	rights := cluster.Rights{Projects: map[cluster.ProjectName]cluster.Role{name: role}, Apps: map[cluster.AppName]cluster.Role{}}
	a := rest.Actor{Name: "paas", Scope: cluster.ScopeDeploy, Rights: &rights, AppNames: map[cluster.AppID]cluster.AppName{}, OneProject: true}
	for _, app := range st.Members(name) {
		rights.Apps[app.Name], a.AppNames[app.Identity()] = role, app.Name
	}
	project, _ := st.Project(name)
	a.ProjectIDs = map[cluster.ProjectName]cluster.ProjectID{name: project.ID}
	return rest.WithActor(Unattended(ctx), a)
}

// RecordReveal records that the caller has read something secret of a project, after their role was checked. What cannot
// be audited must not be shown.
func (p *Plane) RecordReveal(ctx context.Context, name cluster.ProjectName, what string) error {
	_, err := p.Store.Propose(ctx, command.Audit{By: p.CleanupBy(ctx), Action: "config.revealed", Target: string(name),
		Text: fmt.Sprintf("project %s: %s read", name, what)})
	return err
}
