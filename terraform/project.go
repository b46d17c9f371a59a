package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"paas/api"
	"paas/cluster"
)

type projectModel struct {
	Name      cluster.ProjectName `tfsdk:"name"`
	Protected *bool               `tfsdk:"protected"`
	Apps      []cluster.AppName   `tfsdk:"apps"`
	GitURL    types.String        `tfsdk:"git_url"`
}

func newProject() resource.Resource {
	return &paasResource[projectModel]{name: "paas_project", importID: []string{"name"},
		plan: planProject, apply: applyProject, read: readProject, delete: deleteProject,
		schema: schema.Schema{Description: "A project. Destroying it never deletes an app.", Attributes: map[string]schema.Attribute{
			"name": replacing(required("The project's name.")),
			"protected": schema.BoolAttribute{Optional: true,
				Description: "Reserves secrets, shells and copies of data for operators. Without it, the protection stays as it is."},
			"apps":    schema.SetAttribute{Optional: true, ElementType: types.StringType, Description: "Apps and databases to adopt."},
			"git_url": schema.StringAttribute{Computed: true, Description: "The remote for pushing a Compose file."},
		}}}
}

func planProject(c change[projectModel]) error {
	for _, app := range c.config.Apps {
		if err := app.Validate(); err != nil {
			return err
		}
	}
	if c.old != nil && c.old.Name == c.config.Name {
		c.planned.GitURL = c.old.GitURL
	}
	return c.config.Name.Validate()
}

// project returns a project, or errGone.
func (s *session) project(ctx context.Context, name cluster.ProjectName) (*api.ProjectInfo, error) {
	if err := name.Validate(); err != nil {
		return nil, err
	}
	info, err := s.Project(ctx, name)
	if cluster.KindOf(err) == cluster.KindNotFound {
		return nil, fmt.Errorf("project %s: %w", name, errGone)
	}
	return info, err
}

// members maps those of names whose apps are in the project to their current names.
func (s *session) members(ctx context.Context, project cluster.ProjectName, names []cluster.AppName) (map[cluster.AppName]cluster.AppName, error) {
	current := map[cluster.AppName]cluster.AppName{}
	for _, name := range names {
		switch app, err := s.find(ctx, name); {
		case errors.Is(err, errGone) || errors.Is(err, errNameTaken):
		case err != nil:
			return nil, err
		case app.Project != nil && app.Project.Name == project && !app.Destroying:
			current[name] = app.Name
		}
	}
	return current, nil
}

func applyProject(ctx context.Context, s *session, c change[projectModel]) error {
	m := c.config
	for _, name := range m.Apps {
		if _, err := s.App(ctx, name); err != nil { // a namesake must not get the shared variables
			return err
		}
	}
	var info *api.ProjectInfo
	var err error
	if c.old == nil {
		info, err = s.CreateProject(ctx, api.CreateProject{Name: m.Name, Adopt: m.Apps})
	} else {
		info, err = s.changeMembers(ctx, *c.old, m)
	}
	if err != nil {
		return err
	}
	s.created, c.planned.GitURL = true, types.StringValue(info.GitURL)
	if c.old != nil { // the address follows the leader, and must stay as it was planned
		c.planned.GitURL = c.old.GitURL
	}
	if m.Protected != nil && *m.Protected != info.Protected {
		_, err = s.UpdateProject(ctx, m.Name, api.UpdateProject{Protected: m.Protected})
	}
	s.retain(m.Apps...)
	return err
}

// changeMembers takes out the apps that only old names, and adopts those of m.
func (s *session) changeMembers(ctx context.Context, old, m projectModel) (*api.ProjectInfo, error) {
	had, err := s.members(ctx, m.Name, old.Apps)
	if err != nil {
		return nil, err
	}
	if m.Protected != nil && !*m.Protected && old.Protected != nil && *old.Protected { // no app leaves a protected project
		if _, err := s.UpdateProject(ctx, m.Name, api.UpdateProject{Protected: m.Protected}); err != nil {
			return nil, err
		}
	}
	for _, app := range had {
		if !slices.Contains(m.Apps, app) {
			if _, err := s.UpdateProject(ctx, m.Name, api.UpdateProject{Remove: app}); err != nil {
				return nil, err
			}
		}
	}
	info, err := s.Project(ctx, m.Name)
	if err != nil {
		return nil, err
	}
	missing := slices.DeleteFunc(slices.Clone(m.Apps), func(name cluster.AppName) bool {
		return slices.ContainsFunc(info.Apps, func(a api.AppInfo) bool { return a.Name == name })
	})
	if len(missing) == 0 {
		return info, nil
	}
	return s.UpdateProject(ctx, m.Name, api.UpdateProject{Add: missing})
}

func readProject(ctx context.Context, s *session, m *projectModel) error {
	info, err := s.project(ctx, m.Name)
	if err != nil {
		return err
	}
	members, err := s.members(ctx, m.Name, m.Apps)
	if err != nil {
		return err
	}
	if imported := m.GitURL.IsNull(); imported || m.Protected != nil {
		m.Protected = refreshed(m.Protected, info.Protected)
	}
	m.Apps = slices.DeleteFunc(m.Apps, func(name cluster.AppName) bool { return members[name] == "" })
	m.GitURL = types.StringValue(info.GitURL)
	return nil
}

// deleteProject takes the resource's apps out of the project, and destroys that only if nothing else is in it.
func deleteProject(ctx context.Context, s *session, m projectModel) error {
	members, err := s.members(ctx, m.Name, m.Apps)
	if err != nil {
		return err
	}
	own := slices.Collect(maps.Values(members))
	if err := s.checkEmpty(ctx, m.Name, own); err != nil {
		return err
	}
	for _, app := range own {
		if _, err := s.UpdateProject(ctx, m.Name, api.UpdateProject{Remove: app}); err != nil {
			return err
		}
	}
	if err := s.checkEmpty(ctx, m.Name, nil); err != nil { // someone may have added an app meanwhile
		return err
	}
	return s.DestroyProject(ctx, m.Name, m.Name, false)
}

// checkEmpty refuses a project that is protected, or has anything but the adopted apps in own.
func (s *session) checkEmpty(ctx context.Context, name cluster.ProjectName, own []cluster.AppName) error {
	info, err := s.project(ctx, name)
	if err != nil {
		return err
	}
	refused := cluster.Conflict("project", "project %s was not destroyed", name)
	if info.Protected {
		return refused.Because("it is protected").WithHint("first apply protected = false")
	}
	keys, err := s.ProjectConfig(ctx, name)
	if err != nil {
		return err
	}
	var others []string
	add := func(applies bool, format string, args ...any) {
		if applies {
			others = append(others, fmt.Sprintf(format, args...))
		}
	}
	for _, a := range info.Apps {
		add(!slices.Contains(own, a.Name) || !value(a.Project).Adopted, "the app %s", a.Name)
	}
	for _, e := range info.Family {
		add(e.Parent == name, "the environment %s", e.Name)
	}
	for _, k := range keys {
		add(true, "the shared variable %s", k.Key)
	}
	add(info.Repository != "", "a Git source")
	add(info.HasCommits, "pushed commits")
	if others == nil {
		return nil
	}
	return refused.Because("it has %s, which this resource does not own", strings.Join(others, ", ")).
		WithHint("to keep the project, forget it: tofu state rm ADDRESS\nto delete all of it: paas projects destroy " + string(name))
}
