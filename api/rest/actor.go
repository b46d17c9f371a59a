package rest

import (
	"context"
	"errors"
	"fmt"

	"paas/cluster"
)

// Actor is the authenticated caller of a request. The zero Actor has no rights.
type Actor struct {
	Token cluster.TokenID `json:"token"`
	// Name is the user's name, or the token's if it has no user.
	Name string `json:"name"`
	// Scope and Apps are the rights of a token without a user. For a user's token they approximate Rights for older
	// clients, and never exceed them.
	Scope cluster.Scope     `json:"scope"`
	Apps  []cluster.AppName `json:"apps,omitempty"` // empty means all
	// Restriction limits a coding agent to the routes that are open to it; see Route.Agents.
	Restriction cluster.Restriction `json:"restriction,omitempty"`
	// Once marks a one-time token, which can only log in.
	Once bool `json:"once,omitempty"`

	// User owns the token, and Rights are its current rights; "" and nil for tokens without a user. See EffectiveRights.
	User   cluster.UserName `json:"user,omitempty"`
	Rights *cluster.Rights  `json:"rights,omitempty"`
	// Personal marks a user's own login. It has all of the user's rights, and may manage their account and other
	// tokens.
	Personal bool `json:"personal,omitempty"`
	// Invited allows the user to set a password without the old one.
	Invited bool `json:"invited,omitempty"`
	// GitOnly marks the holder of an SSH key, who may call only the routes of git and Git LFS.
	GitOnly bool `json:"-"`
	// Parents maps review apps, test apps and their databases to the app whose roles apply to them.
	Parents map[cluster.AppName]cluster.AppName `json:"-"`
	// AppNames has the apps in which the actor has a role, with the names that they had when the request began.
	AppNames map[cluster.AppID]cluster.AppName `json:"-"`
	// Protected has the apps of protected projects, whose secrets need the operator role. A client learns only those
	// in which it has a role.
	Protected map[cluster.AppName]bool `json:"protected,omitempty"`
	// OneProject keeps a role in a project from covering its environments.
	OneProject bool `json:"-"`
	// ProjectIDs has the projects in which the actor has a role, as they were when the request began.
	ProjectIDs map[cluster.ProjectName]cluster.ProjectID `json:"-"`
	// Platform marks the control plane itself, which no permission limits.
	Platform bool `json:"-"`
}

// EffectiveRights returns a's rights, including those that child apps inherit.
func (a Actor) EffectiveRights() cluster.Rights {
	rights := a.grantedRights()
	for child, parent := range a.Parents {
		if role := rights.In(parent); role > rights.In(child) {
			rights = rights.With(child, role)
		}
	}
	return rights
}

func (a Actor) grantedRights() cluster.Rights {
	switch {
	case a.Once:
		return cluster.Rights{}
	case a.Rights != nil:
		return *a.Rights
	case a.User == "":
		return cluster.ScopeRights(a.Scope, a.Apps)
	}
	return cluster.Rights{}
}

// May reports whether a has a role in app; app "" means the whole cluster.
func (a Actor) May(role cluster.Role, app cluster.AppName) bool {
	return a.EffectiveRights().In(app) >= role
}

type actorKey struct{}

// WithActor returns a context that carries a.
func WithActor(ctx context.Context, a Actor) context.Context {
	return context.WithValue(ctx, actorKey{}, a)
}

// ActorFrom returns the actor of ctx, or the zero Actor.
func ActorFrom(ctx context.Context) Actor {
	a, _ := ctx.Value(actorKey{}).(Actor)
	return a
}

// Need returns an error with a hint unless a has role in app. An empty app means the whole cluster.
func (a Actor) Need(role cluster.Role, app cluster.AppName) error {
	switch {
	case a.May(role, app):
		return nil
	case a.Restriction != "" && app != "" && role <= cluster.RoleDeveloper: // a hint must not lead to a wider scope
		return cluster.Errorf(cluster.KindForbidden, "role", "permission denied for this token").Because("it has no access to %s", app).
			WithFix("ask a user for a token for this app", "paas token create NAME --scope %s --app %s", a.Restriction, app)
	case a.User != "":
		return a.requireUserRole(role, app)
	}
	return a.requireTokenScope(role, app)
}

// NeedProject is Need for a role in a project, its parent, or the whole cluster.
func (a Actor) NeedProject(role cluster.Role, p cluster.Project) error {
	held := a.RoleIn(p)
	switch {
	case held >= role:
		return nil
	case !a.Personal:
		return a.Need(role, "")
	}
	return cluster.Errorf(cluster.KindForbidden, "role", "permission denied").
		Because("this requires the role %s in project %s; your role is %s", role, p.Name, held).
		WithFix("ask an owner for the role", "paas access add %s --role %s -p %s", a.User, role, p.Name)
}

// RoleIn returns a's role in a project.
func (a Actor) RoleIn(p cluster.Project) cluster.Role {
	rights := a.grantedRights()
	if id := a.ProjectIDs[p.Name]; id != "" && p.ID != "" && id != p.ID { // the name has passed to another project
		return rights.InProject(p.Parent)
	}
	if a.OneProject {
		return rights.InProject(p.Name)
	}
	return max(rights.InProject(p.Name), rights.InProject(p.Parent))
}

// NeedSecrets returns an error unless a may read the values and the data of a project.
func (a Actor) NeedSecrets(p cluster.Project) error {
	if a.Restriction != "" {
		return a.Restriction.Refusal("read values or data")
	}
	if p.Protected {
		return asProtected(a.NeedProject(cluster.RoleOperator, p), "project %s is protected", p.Name)
	}
	return a.NeedProject(cluster.RoleDeveloper, p)
}

// asProtected returns a refusal with another message. It returns nil for nil.
func asProtected(err error, format string, args ...any) error {
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		e.Message = fmt.Sprintf(format, args...)
	}
	return err
}

func (a Actor) requireUserRole(role cluster.Role, app cluster.AppName) error {
	e := cluster.Errorf(cluster.KindForbidden, "role", "permission denied")
	held := a.EffectiveRights()
	if !a.Personal && !a.GitOnly { // the token's scope may be the limit, and not its user's role
		return e.Because("this requires the role %s; this token's role is %s", role, held.In(app)).
			WithFix("use a token with a wider scope, which cannot exceed your own role", "paas token create NAME --scope SCOPE")
	}
	if app == "" {
		return e.Because("this requires the cluster-wide role %s; your role is %s", role, held).
			WithFix("ask an owner to do it for you, or to give you that role in every app", "paas users set %s --role %s", a.User, role)
	}
	return e.Because("this requires the role %s in app %s; your role is %s", role, app, held.In(app)).
		WithFix("ask an owner for the role", "paas access add %s --role %s -a %s", a.User, role, app)
}

// requireTokenScope is Need for a token without a user. Its errors name scopes instead of roles.
func (a Actor) requireTokenScope(role cluster.Role, app cluster.AppName) error {
	deny := func(code, format string, args ...any) *cluster.Error {
		return cluster.Errorf(cluster.KindForbidden, code, "permission denied for this token").Because(format, args...)
	}
	scope := leastScope(role)
	switch {
	case a.Scope < scope:
		return deny("scope", "its scope is %s, but this requires %s", a.Scope, scope).
			WithFix("ask an owner for another token", "paas token create NAME --scope %s", scope.String())
	case app == "":
		return deny("app", "it is limited to specific apps, but this requires cluster-wide access").
			WithFix("ask an owner for a cluster-wide token", "paas token create NAME --scope %s", scope.String())
	}
	return deny("app", "it is limited to other apps").
		WithFix("ask an owner for a token for this app", "paas token create NAME --app %s", app)
}
