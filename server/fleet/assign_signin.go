package fleet

import (
	"context"
	"maps"
	"slices"
	"time"

	"paas/cluster"
	"paas/identity/visit"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

// dashboardCheckInterval is how often the dashboard's URL is compared with the one in the routes.
const dashboardCheckInterval = 10 * time.Second

// awaitChange waits until the routes of st may be stale, and returns false if ctx ends. DNS can change the dashboard's
// URL without a command. Routers only receive a table with a higher index, so that change is recorded as an event.
func (a *Assigner) awaitChange(ctx context.Context, st *cluster.State) bool {
	a.mu.Lock()
	used, routed := len(a.signInApps) > 0, a.dashboard
	a.mu.Unlock()
	if !used {
		return wait.For(ctx, a.Store.Changed(st.Index()))
	}
	if url := a.DashboardURL(); url != routed && a.Store.State().Index() == st.Index() {
		moved := command.Audit{By: control.Platform(), Action: "dashboard.moved", Text: "visitors of apps now sign in at " + url}
		if _, err := a.Store.Propose(ctx, moved); err != nil && ctx.Err() == nil {
			a.Log.Warn("failed to send the dashboard's URL to the routers", "err", err)
		}
	}
	return a.AwaitChange(ctx, st, dashboardCheckInterval) == nil
}

// browserSessions returns the tokens that are sessions. It scans the state once for all apps.
func (a *Assigner) browserSessions() []*cluster.Token {
	if a.sessions == nil {
		a.sessions = []*cluster.Token{}
		for t := range a.state.Tokens() {
			if t.Session {
				a.sessions = append(a.sessions, t)
			}
		}
	}
	return a.sessions
}

// addSignInDependents adds the apps that require sign-in, if their sessions or the dashboard's URL may have changed.
func (a *Assigner) addSignInDependents(d cluster.Diff, apps appSet) {
	if len(a.signInApps) == 0 {
		return
	}
	if url := a.DashboardURL(); url != a.dashboard || d.AccountsChanged() {
		a.dashboard = url
		maps.Copy(apps, a.signInApps)
	}
}

// routesOf returns the routes of an app with Route.SignIn, which the state alone does not determine.
func (a *Assigner) routesOf(name cluster.AppName) *cluster.AppRoutes {
	r := a.state.RoutesOf(name, a.coverage)
	if r == nil || len(r.Routes) == 0 || !r.Routes[0].Traffic.RequiresSignIn() {
		delete(a.signInApps, name)
		return r
	}
	if len(a.signInApps) == 0 {
		a.dashboard = a.DashboardURL()
	}
	a.signInApps[name] = true
	app := a.state.LookupApp(name)
	signIn := &cluster.RouteSignIn{Dashboard: a.dashboard, Key: visit.Key(a.Sealer, app)}
	for _, t := range a.browserSessions() {
		if a.state.MayVisit(t, app) {
			signIn.Sessions = append(signIn.Sessions, t.ID)
		}
	}
	slices.Sort(signIn.Sessions)
	for i := range r.Routes {
		r.Routes[i].SignIn = signIn
	}
	return r
}
