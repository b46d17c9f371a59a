package cluster

import "paas/cluster/radix"

// RoleInProject returns the role that a user has been granted in a project or in its parent.
func (s *State) RoleInProject(user UserName, p Project) Role {
	parent, _ := s.Project(p.Parent)
	return max(p.Roles[user], parent.Roles[user])
}

// ProjectRoles returns the roles that a user has been granted in projects, or nil.
func (s *State) ProjectRoles(user UserName) (roles map[ProjectName]Role) {
	for p := range s.Projects() {
		if role := p.Roles[user]; role > RoleNone {
			roles = CloneConfig(roles)
			roles[p.Name] = role
		}
	}
	return roles
}

// RoleOf returns a user's role in an app, from all sources.
func (s *State) RoleOf(u *User, a *App) Role {
	if p := s.ProjectOf(a); p != nil {
		return max(u.In(a.Name), s.RoleInProject(u.Name, *p))
	}
	return u.In(a.Name)
}

// WithMembers returns r with its roles in projects extended to their environments and apps.
func (s *State) WithMembers(r Rights) Rights {
	if len(r.Projects) == 0 {
		return r
	}
	r.Projects, r.Apps = CloneConfig(r.Projects), CloneConfig(r.Apps)
	for p := range s.Projects() {
		if role := r.Projects[p.Parent]; role > r.Projects[p.Name] {
			r.Projects[p.Name] = role
		}
	}
	for a := range radix.Values(s.apps) {
		if a.Project != nil && r.Projects[a.Project.Name] > r.In(a.Name) {
			r.Apps[a.Name] = r.Projects[a.Project.Name]
		}
	}
	return r
}

// removeProjectRoles removes a user from all projects.
func (d *Draft) removeProjectRoles(user UserName) {
	for p := range d.State().Projects() {
		if p.Roles[user] > RoleNone {
			d.PutProject(p.WithRole(user, RoleNone))
		}
	}
}

// WithRole returns p with a role for a user. RoleNone removes it.
func (p Project) WithRole(user UserName, role Role) Project {
	p.Roles = CloneConfig(p.Roles)
	p.Roles[user] = role
	if role == RoleNone {
		delete(p.Roles, user)
	}
	if len(p.Roles) == 0 {
		p.Roles = nil
	}
	return p
}
