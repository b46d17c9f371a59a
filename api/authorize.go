package api

import (
	"context"
	"fmt"
	"time"

	"github.com/labstack/echo/v4"

	"paas/cluster"
)

// Actor is who makes a request: a verified token. The zero Actor may nothing.
type Actor struct {
	Token cluster.TokenID `json:"token"`
	// Name is the person's, or the token's if it belongs to none.
	Name string `json:"name"`
	// Scope and Apps are what a token without a person may do. For one with a person they
	// say Rights in the words of clients that know no people, and never more than that.
	Scope cluster.Scope     `json:"scope"`
	Apps  []cluster.AppName `json:"apps,omitempty"` // empty means all
	// Once is a one-time token: it may do nothing but log in.
	Once bool `json:"once,omitempty"`

	// User is the person whose token it is, and Rights what they may do with it now; "" and
	// nil for other tokens. See Held.
	User   cluster.UserName `json:"user,omitempty"`
	Rights *cluster.Rights  `json:"rights,omitempty"`
	// Personal is a login of the person's: it may do all that they may, and handle what is
	// theirs alone, such as their other tokens.
	Personal bool `json:"personal,omitempty"`
	// Invited says that the person may choose a password without knowing the last one.
	Invited bool `json:"invited,omitempty"`
}

// Held are the rights that a has now.
func (a Actor) Held() cluster.Rights {
	switch {
	case a.Once:
		return cluster.Rights{}
	case a.User == "":
		return cluster.ScopeRights(a.Scope, a.Apps)
	case a.Rights == nil:
		return cluster.Rights{}
	}
	return *a.Rights
}

// May reports whether a has a role in app; app "" means the whole cluster.
func (a Actor) May(role cluster.Role, app cluster.AppName) bool { return a.Held().In(app) >= role }

type actorKey struct{}

// WithActor returns ctx on behalf of a.
func WithActor(ctx context.Context, a Actor) context.Context {
	return context.WithValue(ctx, actorKey{}, a)
}

// ActorFrom returns who ctx acts for; the zero Actor if nobody.
func ActorFrom(ctx context.Context) Actor {
	a, _ := ctx.Value(actorKey{}).(Actor)
	return a
}

// Allow returns an error that names the required right if a may not call the route. app is the app in the route's path;
// cluster-wide routes ignore it.
func (r *Route) Allow(a Actor, app cluster.AppName) error {
	once := cluster.Errorf(cluster.KindForbidden, "one_time_token", "the token may not do this")
	switch {
	case a.Once && !r.Once:
		return once.Because("a one-time token is for logging in").WithHint("exchange it with: paas login")
	case r.Once && !a.Once:
		return once.Because("only a one-time token can be exchanged")
	case r.Once, r.Own && a.Personal:
		return nil
	case r.Filtered && a.Held().Highest() >= r.Role:
		return nil
	case r.Filtered || !r.App:
		app = ""
	}
	return a.Need(r.Role, app)
}

// Need returns an error with a hint unless a has role in app. An empty app means the whole cluster.
func (a Actor) Need(role cluster.Role, app cluster.AppName) error {
	switch {
	case a.May(role, app):
		return nil
	case a.User != "":
		return a.personNeeds(role, app)
	}
	return a.tokenNeeds(role, app)
}

func (a Actor) personNeeds(role cluster.Role, app cluster.AppName) error {
	e := cluster.Errorf(cluster.KindForbidden, "role", "you may not do this")
	held := a.Held()
	if app == "" {
		return e.Because("this needs the role %s in the whole cluster, yours is %s", role, held).
			WithHint(fmt.Sprintf("ask an owner for it: paas users set %s --role %s", a.User, role))
	}
	return e.Because("this needs the role %s in app %s, yours is %s", role, app, held.In(app)).
		WithHint(fmt.Sprintf("ask an owner for it: paas access add %s --role %s -a %s", a.User, role, app))
}

// tokenNeeds is Need for a token without a user. Its errors name scopes instead of roles.
func (a Actor) tokenNeeds(role cluster.Role, app cluster.AppName) error {
	deny := func(code, format string, args ...any) *cluster.Error {
		return cluster.Errorf(cluster.KindForbidden, code, "the token may not do this").Because(format, args...)
	}
	scope := leastScope(role)
	switch {
	case a.Scope < scope:
		return deny("scope", "its scope is %s, this needs %s", a.Scope, scope).
			WithHint("ask an admin for another: paas token create NAME --scope " + scope.String())
	case app == "":
		return deny("app", "it is for single apps, this is about the whole cluster").
			WithHint("ask an admin for one of all apps: paas token create NAME --scope " + scope.String())
	}
	return deny("app", "it is for other apps").
		WithHint("ask an admin for one of this app: paas token create NAME --app " + string(app))
}

// recheckEvery is how often the token of a request under way is looked at again.
const recheckEvery = 5 * time.Second

// recheck ends the request's context when its token is revoked or expires, or may not do
// this any more, so that streams, terminals and pushes outlive that by no more than
// recheckEvery. stop must be called when the request is over.
func (g *gate) recheck(c echo.Context, e *entry) (stop func()) {
	if e.Public || e.Once {
		return func() {}
	}
	r, app := c.Request(), appOf(c)
	began := ActorFrom(r.Context())
	bearer := credential(r)
	ctx, cancel := context.WithCancelCause(r.Context())
	c.SetRequest(r.WithContext(ctx))
	go func() {
		tick := time.NewTicker(recheckEvery)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			actor, err := g.authenticate(ctx, bearer)
			if err == nil {
				err = e.stillAllow(began, actor, g.judged(e, actor, app))
			}
			switch cluster.KindOf(err) {
			case cluster.KindForbidden:
				cancel(err)
				return
			case cluster.KindUnauthenticated:
				cancel(cluster.Errorf(cluster.KindUnauthenticated, "token", "the token is not good any more").
					Because("it was revoked or has expired").WithHint("log in with: paas login"))
				return
			}
		}
	}()
	return func() {
		cancel(nil)
		c.SetRequest(r) // whoever writes the end down must not take it for a caller who left
	}
}

// stillAllow checks the rule again. What a filtered route shows was chosen when the request
// began: it ends when the caller has lost any right since then.
func (e *entry) stillAllow(began, now Actor, app cluster.AppName) error {
	if err := e.Allow(now, app); err != nil || !e.Filtered || now.Held().Covers(began.Held()) {
		return err
	}
	return cluster.Errorf(cluster.KindForbidden, "role", "the answer ends here").
		Because("you may see less than when it began").WithHint("ask again")
}
