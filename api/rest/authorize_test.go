package rest

import (
	"context"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/labstack/echo/v4"

	"paas/cluster"
)

func TestRequestsEndWithTheirToken(t *testing.T) {
	for what, after := range map[string]struct {
		actor Actor
		err   error
		ends  bool
		kind  cluster.Kind
	}{
		"still good":     {actor: Actor{Scope: cluster.ScopeDeploy}},
		"server is busy": {err: cluster.Errorf(cluster.KindUnavailable, "starting", "later")},
		"revoked":        {err: cluster.Errorf(cluster.KindUnauthenticated, "token", "no such token"), ends: true, kind: cluster.KindUnauthenticated},
		"for other apps": {actor: Actor{Scope: cluster.ScopeAdmin, Apps: []cluster.AppName{"shop"}}, ends: true, kind: cluster.KindForbidden},
	} {
		t.Run(what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := &gate{authenticate: func(context.Context, string) (Actor, error) { return after.actor, after.err }}
				r := httptest.NewRequest("GET", "/v1/apps/blog/logs", nil)
				r.Header.Set("Authorization", "Bearer x")
				c := echo.New().NewContext(r, httptest.NewRecorder())
				c.SetParamNames("app")
				c.SetParamValues("blog")
				stop := g.recheck(c, &entry{Route: Route{Role: cluster.RoleDeveloper, App: true}})
				defer stop()
				ctx := c.Request().Context()
				time.Sleep(recheckEvery - time.Second)
				if ctx.Err() != nil {
					t.Fatal("ended before its token was looked at")
				}
				time.Sleep(2 * time.Second)
				if got := ctx.Err() != nil; got != after.ends {
					t.Errorf("ended: %v, want %v", got, after.ends)
				}
				if after.ends && cluster.KindOf(context.Cause(ctx)) != after.kind {
					t.Errorf("cause: %v", context.Cause(ctx))
				}
			})
		})
	}
}

// What a filtered route shows was chosen by the rights that the caller had when it began.
func TestFilteredAnswersEndWithTheRightsTheyShow(t *testing.T) {
	e := &entry{Route: Route{Role: cluster.RoleViewer, Filtered: true}}
	person := func(role cluster.Role, apps map[cluster.AppName]cluster.Role) Actor {
		return Actor{User: "maria", Rights: &cluster.Rights{Role: role, Apps: apps}}
	}
	in := func(app cluster.AppName, role cluster.Role) map[cluster.AppName]cluster.Role {
		return map[cluster.AppName]cluster.Role{app: role}
	}
	for what, c := range map[string]struct {
		began, now Actor
		ends       bool
	}{
		"nothing changed":       {person(cluster.RoleViewer, nil), person(cluster.RoleViewer, nil), false},
		"more than before":      {person(cluster.RoleNone, in("blog", cluster.RoleViewer)), person(cluster.RoleOwner, nil), false},
		"only one app any more": {person(cluster.RoleViewer, nil), person(cluster.RoleNone, in("blog", cluster.RoleOwner)), true},
		"another app":           {person(cluster.RoleNone, in("blog", cluster.RoleViewer)), person(cluster.RoleNone, in("shop", cluster.RoleViewer)), true},
		"nothing any more":      {person(cluster.RoleViewer, nil), person(cluster.RoleNone, nil), true},
	} {
		if err := e.reauthorize(c.began, c.now, ""); (cluster.KindOf(err) == cluster.KindForbidden) != c.ends {
			t.Errorf("%s: %v", what, err)
		}
	}
}
