package control

import (
	"cmp"
	"context"
	"time"

	"paas/api/rest"
	"paas/cluster"
	"paas/store/command"
)

// By returns the author of a change that the actor of ctx asks for. The store checks that actor's permission.
func (p *Plane) By(ctx context.Context) command.By {
	b := p.CleanupBy(ctx)
	b.Terms = new(termsOf(ctx))
	b.Terms.Databases = p.Databases
	// Loops and public routes have no actor, and a sign-in has one that only names the user for the audit log.
	if a := rest.ActorFrom(ctx); !a.Platform && (a.Token != "" || a.Scope != cluster.ScopeNone || a.Rights != nil) {
		b.Caller = &caller{a}
	}
	return b
}

// CleanupBy is like By, but no permission is checked. Use it only to remove what the same request has created.
func (p *Plane) CleanupBy(ctx context.Context) command.By {
	b := command.By{Actor: rest.ActorFrom(ctx).Name, At: time.Now().UTC()}
	b.Actor = cmp.Or(b.Actor, "paas")
	if p.Store.State().Supports(cluster.LevelUsers) { // older servers reject these fields
		b.Source, b.Request = rest.Address(ctx), rest.RequestID(ctx)
	}
	return b
}

// AsPlatform returns ctx with the control plane as its actor, which has admin rights.
func AsPlatform(ctx context.Context) context.Context {
	return rest.WithActor(ctx, rest.Actor{Name: "paas", Scope: cluster.ScopeAdmin, Platform: true})
}

// AsDeveloperOf returns ctx for unattended work, such as a commit. The control plane is its actor, but has only the rights
// of a developer of app.
func AsDeveloperOf(ctx context.Context, app *cluster.App) context.Context {
	return rest.WithActor(Unattended(ctx), rest.Actor{Name: "paas", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{app.Name},
		AppNames: map[cluster.AppID]cluster.AppName{app.Identity(): app.Name}})
}

// Platform returns the attribution for changes that the control plane makes without a request.
func Platform() command.By { return command.By{Actor: "paas", At: time.Now().UTC()} }

// Authorize checks the permission for c in the newest state, before work that precedes its proposal. c needs only By,
// and the fields that name what it changes.
func (p *Plane) Authorize(c command.Command) error { return command.Authorize(p.Store.State(), c) }

// caller gives an actor its roles by app ID, because a name can pass to another app while a request runs.
type caller struct{ actor rest.Actor }

func (c *caller) Credential() (cluster.UserName, cluster.TokenID) { return c.actor.User, c.actor.Token }

func (c *caller) Restriction() cluster.Restriction { return c.actor.Restriction }

func (c *caller) Need(st *cluster.State, role cluster.Role, name cluster.AppName) error {
	app := st.LookupApp(name)
	if app == nil || st.IsRehearsalCopy(app) {
		return c.actor.Need(role, name)
	}
	if root := st.RootOf(app); c.has(role, app) || root != nil && c.has(role, root) {
		return nil
	}
	if project := st.ProjectOf(app); project != nil && c.actor.RoleIn(*project) >= role { // the request may have created the app
		return nil
	}
	return cmp.Or[error](c.actor.Need(role, name), cluster.Errorf(cluster.KindForbidden, "role", "permission denied").
		Because("the name %s passed to another app during the request", name).WithFix("list your apps", "paas apps"))
}

func (c *caller) NeedProject(st *cluster.State, role cluster.Role, name cluster.ProjectName) error {
	project, _ := st.Project(name)
	return c.actor.NeedProject(role, project)
}

func (c *caller) has(role cluster.Role, app *cluster.App) bool {
	if c.actor.AppNames == nil {
		return c.actor.May(role, app.Name)
	}
	return c.actor.May(role, c.actor.AppNames[app.Identity()]) // without an entry, only a cluster-wide role counts
}
