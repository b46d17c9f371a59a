package fleet

import (
	"maps"
	"slices"

	"paas/cluster"
	"paas/identity/visit"
)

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
	for t := range a.state.Tokens() {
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
