package command

import (
	"testing"

	"paas/cluster"
)

func (g *commands) drawProject() Command {
	name := pick[cluster.ProjectName](g.t, "project", "site", "site-staging")
	return pick[Command](g.t, "change",
		CreateProject{By: g.by(), Name: name, Parent: pick[cluster.ProjectName](g.t, "parent", "", "site")},
		CreateProject{By: g.by(), Name: name, Adopt: []cluster.AppName{g.app()}},
		AdoptApps{By: g.by(), Project: name, Apps: []cluster.AppName{g.app()}},
		CreateApp{By: g.by(), Name: g.app(), Project: name},
		LeaveProject{By: g.by(), App: g.app()},
		UpdateProject{By: g.by(), Name: name, Title: new(pick(g.t, "title", "", "Our shop", "two\nlines"))},
		UpdateProject{By: g.by(), Name: name, Protected: new(pick(g.t, "protected", false, true))},
		SetProjectRole{By: g.by(), Project: name, User: "maria", Role: pick(g.t, "role", cluster.RoleNone, cluster.RoleOwner)},
		ChangeProjectConfig{By: g.by(), Project: name, Set: g.config(), Unset: pick(g.t, "unset", nil, []string{"A"})},
		ShareConfig{By: g.by(), App: g.app(), Revision: pick[uint64](g.t, "revision", 0, 1, 2), Set: g.config()},
		DestroyProject{By: g.by(), Name: name})
}

func TestAProjectsRoleAuthorizesItsCommandsOnly(t *testing.T) {
	r := withApp(t)
	r.must(CreateApp{By: by(2), Name: "other"}, CreateProject{By: by(2), Name: "site", Adopt: []cluster.AppName{"blog"}},
		CreateProject{By: by(2), Name: "wiki"})
	ladder := []cluster.Role{cluster.RoleViewer, cluster.RoleDeveloper, cluster.RoleOperator, cluster.RoleOwner}
	const developer, operator, owner, nobody = 1, 2, 3, 4
	for least, commands := range map[int][]Command{
		developer: {ChangeProjectConfig{Project: "site"}, CreateApp{Name: "site-new", Project: "site"},
			CreateProject{Name: "site-staging", Parent: "site"}, SetSource{Project: "site"}},
		operator: {UpdateProject{Name: "site", Protected: new(true)}, UpdateProject{Name: "site", Title: new("Site")}, DestroyProject{Name: "site"}},
		owner:    {SetProjectRole{Project: "site"}},
		nobody: {ChangeProjectConfig{Project: "wiki"}, CreateApp{Name: "new", Project: "site"}, CreateApp{Name: "new"},
			CreateProject{Name: "new"}, CreateProject{Name: "wiki-staging", Parent: "wiki"}, DestroyProject{Name: "wiki"},
			AdoptApps{Project: "site", Apps: []cluster.AppName{"other"}}, SetProjectRole{Project: "wiki"}, ShareConfig{App: "blog"},
			SetSource{Project: "wiki"}, SetSource{Project: "site", Source: cluster.Source{Inside: true}}},
	} {
		for _, c := range commands {
			for i, role := range ladder {
				rights := cluster.Rights{Projects: map[cluster.ProjectName]cluster.Role{"site": role}}.With("blog", role)
				if err := Authorize(r.state, requestedBy(c, rights)); (err == nil) != (i >= least) {
					t.Errorf("%T%+[1]v by %s: got %v", c, rights, err)
				}
			}
		}
	}
}
