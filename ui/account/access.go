package account

import (
	"context"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// accessPage lists the roles in an app or a project.
type accessPage struct {
	web.Subject
	Access []api.Access
	Roles  []cluster.Role
}

func showAccess(ctx context.Context, v *web.Visit) (*web.View, error) {
	s, err := v.Subject(ctx)
	if err != nil {
		return nil, err
	}
	p := &accessPage{Subject: s, Roles: roles()}
	p.Access, err = v.API.For(s.Unit).Access(ctx)
	page := v.SubjectView(s, "access", "Access", "/access").With("paas access "+s.Unit.Flag(), p)
	page.Request = "/v1" + page.Here
	return page, err
}

func setAccess(ctx context.Context, v *web.Visit) (to string, err error) {
	f := v.Form()
	name, to := cluster.UserName(strings.ToLower(f.Text("name"))), v.UnitPath("/access")
	if f.Checked("remove") {
		return to, v.API.For(v.Unit()).RemoveAccess(ctx, name)
	}
	var in api.SetAccess
	if err := in.Role.UnmarshalText([]byte(f.Text("role"))); err != nil {
		return "", err
	}
	_, err = v.API.For(v.Unit()).SetAccess(ctx, name, in)
	return to, err
}
