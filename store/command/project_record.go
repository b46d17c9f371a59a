package command

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"paas/cluster"
)

// CreateProject creates a project or an environment, and adds existing apps to it. It is refused if the project exists.
type CreateProject struct {
	By
	Name cluster.ProjectName
	// Parent makes it an environment. Cloning and Review are those of the record.
	Parent  cluster.ProjectName    `cbor:",omitempty"`
	Cloning cluster.ProjectName    `cbor:",omitempty"`
	Review  *cluster.ProjectReview `cbor:",omitempty"`
	Adopt   []cluster.AppName      `cbor:",omitempty"`
}

func (c CreateProject) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	if _, err := s.FindProject(c.Name); err == nil {
		return Outcome{}, cluster.Conflict("project_exists", "project %s already exists", c.Name).
			WithFix("choose another name, or add apps to it", "paas projects add %s APP", c.Name)
	}
	p, left := s.Project(c.Name)
	if err := c.Name.Validate(); err != nil {
		return Outcome{}, err
	}
	if c.Parent != "" {
		if left {
			if err := c.checkReplaceable(s, p); err != nil {
				return Outcome{}, err
			}
		}
		if err := c.keepParent(d); err != nil {
			return Outcome{}, err
		}
		p = cluster.Project{Name: c.Name, Former: p.Former, FormerConfigs: p.FormerConfigs} // an earlier environment may have inherited secrets
	}
	p.Kept, p.Parent, p.FormerParent, p.Cloning, p.Review = true, c.Parent, "", c.Cloning, c.Review
	d.PutProject(p)
	c.record(d, cluster.Event{Action: "project.created", Target: string(c.Name)}, c.Name)
	if len(c.Adopt) == 0 {
		return Outcome{}, nil
	}
	return Outcome{}, applyNested(d, AdoptApps{By: c.By, Project: c.Name, Apps: c.Adopt})
}

// checkReplaceable accepts what an environment of the same parent has left, if that is only backups.
func (c CreateProject) checkReplaceable(s *cluster.State, left cluster.Project) error {
	refused := cluster.Conflict("project_exists", "the name %s is in use", c.Name)
	if left.FormerParent != c.Parent {
		return refused.Because("a destroyed project has left volumes or backups under it").WithHint("choose another name")
	}
	for _, app := range left.Former {
		for v := range s.VolumesOf(app) {
			if v.Destroyed || slices.Contains(left.Doomed, v.ID) {
				return refused.Because("the volumes of the earlier environment are still being destroyed").WithHint("try again in a moment")
			}
			return refused.Because("the earlier environment has left the volume %s of %s", v.Name, app).
				WithFix("choose another name, or delete that data", "paas volumes destroy %s -a %s", v.Name, app)
		}
	}
	return nil
}

func (c CreateProject) keepParent(d *cluster.Draft) error {
	s := d.State()
	parent, err := s.FindProject(c.Parent)
	refused := cluster.Conflict("project", "environment %s was not created", c.Name)
	switch {
	case err != nil:
		return err
	case parent.Parent != "":
		return refused.Because("%s is an environment itself", c.Parent)
	case c.Review == nil:
	case parent.Reviews.Find(c.Review.ID) == nil || s.ReviewEnvironment(c.Parent, c.Review.ID) != nil:
		return refused.Because("its review has ended, or has an environment")
	case s.ReviewsNeedCertificates():
		parent.Reviews = new(*parent.Reviews)
		parent.Reviews.Named = parent.Reviews.NamedSince(c.At)
		for _, app := range s.MembersInOrder(c.Parent) {
			if s.ServesWeb(app) {
				parent.Reviews.Named = append(parent.Reviews.Named, c.At)
			}
		}
	}
	keepProject(d, parent)
	return nil
}

// keepProject stores a project that a user has configured.
func keepProject(d *cluster.Draft, p cluster.Project) {
	p.Kept = true
	d.PutProject(p)
}

// permanentProject returns a project, and refuses the environment of a review.
func permanentProject(s *cluster.State, name cluster.ProjectName) (cluster.Project, error) {
	p, err := s.FindProject(name)
	if err == nil && p.Review != nil {
		err = cluster.Conflict("child_app", "project %s was not changed", name).
			Because("it is temporary: it belongs to %s of %s", p.Review.ID.Describe(), p.Parent).
			WithFix("change that project instead, or make a permanent copy", "paas projects clone %s NAME", p.Parent)
	}
	return p, err
}

// AdoptApps adds existing apps to a project. They keep their names and links.
type AdoptApps struct {
	By
	Project cluster.ProjectName
	Apps    []cluster.AppName
}

func (c AdoptApps) apply(d *cluster.Draft) (Outcome, error) {
	p, err := permanentProject(d.State(), c.Project)
	if err != nil {
		return Outcome{}, err
	}
	adopted := false
	for _, name := range c.Apps {
		app, err := liveApp(d, name)
		if err != nil {
			return Outcome{}, err
		}
		if app.Project != nil && app.Project.Name == c.Project {
			continue
		}
		if !adopted {
			adopted = true
			keepProject(d, p)
		}
		member := cluster.ProjectMember{Name: c.Project, Service: strings.TrimPrefix(string(name), cluster.Slug(string(c.Project))+"-"), Adopted: true}
		err = cmp.Or(app.NoUpgrade("the database was not added to the project"), applyNested(d, JoinProject{By: c.By, App: name, Member: member}))
		if err != nil {
			return Outcome{}, err
		}
	}
	if !adopted {
		return Outcome{}, errUnchanged
	}
	if n := len(d.State().Members(c.Project)); n > cluster.MaxServices {
		return Outcome{}, cluster.Conflict("project", "project %s would have %d services", c.Project, n).Because("the limit is %d", cluster.MaxServices)
	}
	return Outcome{}, nil
}

// LeaveProject takes an app out of its project. The shared variables that it has become its own. It is refused for a
// service of a Compose file, whose volumes and host names depend on the project.
type LeaveProject struct {
	By
	App cluster.AppName
}

func (c LeaveProject) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	switch {
	case err != nil:
		return Outcome{}, err
	case app.Project == nil:
		return Outcome{}, cluster.NotFound("project", "app %s is in no project", c.App).WithFix("list the projects", "paas projects")
	case !app.Project.Adopted:
		return Outcome{}, cluster.Conflict("project", "app %s stays in project %s", c.App, app.Project.Name).
			Because("a Compose file defines it").
			WithFix("to destroy the app instead, remove it from the file, and apply it", "paas apply --prune")
	}
	if err := noActiveDeployment(d, c.App); err != nil {
		return Outcome{}, err
	}
	c.record(d, cluster.Event{Action: "project.left", App: c.App, Target: string(app.Project.Name)}, c.App, app.Project.Name)
	app.Project, app.SharedRevision, app.SharedRelease, app.Config = nil, 0, 0, ownConfig(app.Config)
	d.PutApp(app)
	for _, found := range slices.Collect(d.State().Releases(c.App)) { // a rollback must not make them shared again
		r := *found
		r.Config = ownConfig(r.Config)
		d.PutRelease(r)
	}
	return Outcome{}, nil
}

func ownConfig(config map[string]cluster.Secret) map[string]cluster.Secret {
	config = maps.Clone(config)
	for key, value := range config { // each key once: order does not matter
		value.Shared = 0
		config[key] = value
	}
	return config
}

// UpdateProject changes the settings of a project; nil fields stay.
type UpdateProject struct {
	By
	Name      cluster.ProjectName
	Protected *bool       `cbor:",omitempty"`
	File      *StoredFile `cbor:",omitempty"`
	// Title is that of the record. The project's own name removes it.
	Title *string `cbor:",omitempty"`
	// Cloned records that a clone is complete.
	Cloned bool `cbor:",omitempty"`
}

// StoredFile has the fields of a cluster.Project that describe its file. An empty Template keeps the template and its notes.
type StoredFile struct {
	Content  cluster.Secret
	Template string   `cbor:",omitempty"`
	Notes    []string `cbor:",omitempty"`
}

func (c UpdateProject) apply(d *cluster.Draft) (Outcome, error) {
	p, err := d.State().FindProject(c.Name)
	if err != nil {
		return Outcome{}, err
	}
	before := p
	if c.Protected != nil && *c.Protected != p.Protected {
		if _, err := permanentProject(d.State(), c.Name); err != nil {
			return Outcome{}, err
		}
		action := "project.unprotected"
		if p.Protected, p.Kept = *c.Protected, true; p.Protected {
			action = "project.protected"
		}
		c.record(d, cluster.Event{Action: action, Target: string(c.Name)}, c.Name)
	}
	if c.Title != nil {
		if err := c.rename(d, &p); err != nil {
			return Outcome{}, err
		}
	}
	if c.File != nil {
		p.File = c.File.Content
		if c.File.Template != "" {
			p.Template, p.Notes = c.File.Template, c.File.Notes
		}
	}
	if c.Cloned && p.Cloning != "" {
		c.record(d, cluster.Event{Action: "project.cloned", Target: string(c.Name)}, c.Name, p.Cloning)
		p.Cloning = ""
	}
	if reflect.DeepEqual(before, p) {
		return Outcome{}, errUnchanged
	}
	d.PutProject(p)
	return Outcome{}, nil
}

func (c UpdateProject) rename(d *cluster.Draft, p *cluster.Project) error {
	title, name := *c.Title, string(c.Name)
	if _, err := permanentProject(d.State(), c.Name); err != nil {
		return err
	}
	if title == name {
		title = ""
	}
	if err := cluster.ValidateProjectTitle(title); err != nil || title == p.Title {
		return err
	}
	before, after := cmp.Or(p.Title, name), cmp.Or(title, name)
	c.record(d, cluster.Event{Action: "project.renamed", Target: name, Before: before, After: after}, c.Name, after)
	p.Title, p.Kept = title, true
	return nil
}

// SetProjectRole grants a user a role in a project, or with RoleNone revokes it.
type SetProjectRole struct {
	By
	Project cluster.ProjectName
	User    cluster.UserName
	Role    cluster.Role
}

func (c SetProjectRole) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	p, err := permanentProject(s, c.Project)
	if err != nil {
		return Outcome{}, err
	}
	u, err := s.User(c.User)
	if err != nil {
		return Outcome{}, err
	}
	if err := (cluster.Rights{Role: c.Role}.Validate()); err != nil {
		return Outcome{}, err
	}
	old, covered := p.Roles[c.User], cluster.Conflict("role_covered", "access to project %s was not changed", c.Project)
	inherited := s.RoleInProject(c.User, p.WithRole(c.User, cluster.RoleNone))
	switch revokesNothing := c.Role == cluster.RoleNone && old == cluster.RoleNone; {
	case c.Role == old && !revokesNothing:
		return Outcome{}, errUnchanged
	case c.Role == cluster.RoleNone && !revokesNothing:
	case u.Role > cluster.RoleNone && c.Role <= u.Role:
		return Outcome{}, covered.Because("%s has the cluster-wide role %s", c.User, u.Role).
			WithFix("change that role", "paas users set %s --role ROLE", c.User)
	case inherited > cluster.RoleNone && c.Role <= inherited:
		return Outcome{}, covered.Because("%s has the role %s in %s, which covers its environments", c.User, inherited, p.Parent).
			WithFix("revoke that role", "paas access remove %s -p %s", c.User, p.Parent)
	case revokesNothing:
		return Outcome{}, cluster.NotFound("access", "%s has no role in project %s", c.User, c.Project).
			WithFix("list the users with access", "paas access -p %s", c.Project)
	}
	keepProject(d, p.WithRole(c.User, c.Role))
	c.record(d, cluster.Event{Action: "user.role/project", Target: string(c.User), Before: old.String(), After: c.Role.String()},
		c.User, old, c.Role, c.Project)
	return Outcome{}, nil
}
