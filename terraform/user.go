package main

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"paas/api"
	"paas/cluster"
)

type userModel struct {
	Name     cluster.UserName  `tfsdk:"name"`
	FullName *string           `tfsdk:"full_name"`
	Role     *string           `tfsdk:"role"`
	Apps     map[string]string `tfsdk:"apps"`
}

func newUser() resource.Resource {
	return &paasResource[userModel]{name: "paas_user", importID: []string{"name"},
		plan: planUser, apply: applyUser, read: readUser, delete: deleteUser,
		schema: schema.Schema{Description: "A user, who then needs an invitation or SSO.", Attributes: map[string]schema.Attribute{
			"name":      replacing(required("An email address or a short name.")),
			"full_name": optional("The name to show."),
			"role":      optional("The role in the whole cluster: visitor, viewer, developer, operator or owner; by default none."),
			"apps":      schema.MapAttribute{Optional: true, ElementType: types.StringType, Description: "Higher roles by app."},
		}}}
}

func (m userModel) rights() (cluster.Rights, error) {
	rights := cluster.Rights{Apps: map[cluster.AppName]cluster.Role{}}
	if m.Role != nil {
		if err := rights.Role.UnmarshalText([]byte(*m.Role)); err != nil {
			return rights, err
		}
	}
	for app, name := range m.Apps {
		var role cluster.Role
		if err := role.UnmarshalText([]byte(name)); err != nil {
			return rights, err
		}
		if role <= rights.Role {
			return rights, invalid("the role %s in %s has no effect", role, app).Because("the role in the cluster is %s", rights.Role)
		}
		rights.Apps[cluster.AppName(app)] = role
	}
	return rights, nil
}

func planUser(c change[userModel]) error {
	if _, err := c.config.rights(); err != nil {
		return err
	}
	return c.config.Name.Validate()
}

func applyUser(ctx context.Context, s *session, c change[userModel]) error {
	m := c.planned
	rights, err := m.rights()
	if err != nil {
		return err
	}
	if c.old == nil {
		_, err := s.CreateUser(ctx, api.CreateUser{Name: m.Name, FullName: value(m.FullName), Role: rights.Role, Apps: rights.Apps})
		return err
	}
	user, err := s.user(ctx, m.Name)
	if err != nil {
		return err
	}
	for app := range user.Apps {
		if _, kept := rights.Apps[app]; !kept {
			rights.Apps[app] = cluster.RoleNone
		}
	}
	_, err = s.UpdateUser(ctx, m.Name, api.UpdateUser{FullName: new(value(m.FullName)), Role: &rights.Role, Apps: rights.Apps})
	return err
}

func readUser(ctx context.Context, s *session, m *userModel) error {
	user, err := s.user(ctx, m.Name)
	if err != nil {
		return err
	}
	m.FullName = refreshed(m.FullName, user.FullName)
	if m.Role != nil || user.Role != cluster.RoleNone {
		m.Role = new(user.Role.String())
	}
	clear(m.Apps)
	for app, role := range user.Apps {
		m.Apps = with(m.Apps, string(app), role.String())
	}
	return nil
}

func deleteUser(ctx context.Context, s *session, m userModel) error {
	if _, err := s.user(ctx, m.Name); err != nil {
		return err
	}
	return s.RemoveUser(ctx, m.Name)
}

func (s *session) user(ctx context.Context, name cluster.UserName) (*cluster.User, error) {
	users, err := s.Users(ctx)
	if err != nil {
		return nil, err
	}
	for _, u := range users {
		if u.Name == name {
			return &u.User, nil
		}
	}
	return nil, errGone
}
