package ui

import (
	"context"
	"net/http"
	"net/url"
	"path"

	"paas/api"
	"paas/cluster"
)

// clusterRoutes registers the cluster-wide pages and their forms.
func (d *Dashboard) clusterRoutes() {
	d.page("GET /{$}", overview)
	d.page("GET /cluster", showCluster)
	d.page("GET /nodes/{node}", showNode)
	d.page("GET /nodes/{node}/drain", needs("update-node", askDrainNode))
	d.action("/nodes/{node}/schedule", scheduleNode)
	d.page("GET /nodes/{node}/remove", needs("remove-node", askRemoveNode))
	d.action("/nodes/{node}/remove", removeNode)
	d.page("GET /builds", showBuilds)
	d.page("GET /events", showEvents)
	d.alertRoutes()
	d.gitHubRoutes()
	d.page("GET /drains", showDrains)
	d.formPage("/drains", addDrain)
	d.formPage("/drains/{drain}/test", testDrain)
	d.page("GET /drains/{drain}/remove", needs("remove-drain", askRemoveDrain))
	d.action("/drains/{drain}/remove", removeDrain)
	d.page("GET /people", showUsers)
	d.formPage("/people", invite)
	d.action("/people/{user}", changeUser)
	d.page("GET /people/{user}/remove", needs("remove-user", askRemoveUser))
	d.action("/people/{user}/remove", removeUser)
	d.page("GET /people/{user}/reset", needs("reset-login", askResetLogin))
	d.formPage("/people/{user}/reset", resetLogin)
	d.page("GET /provider", needs("show-provider", showProvider))
	d.action("/provider", setProvider)
	d.page("GET /provider/remove", needs("remove-provider", askRemoveProvider))
	d.action("/provider/remove", removeProvider)
	d.mux.HandleFunc("GET /login/provider", d.toProvider)
	d.mux.HandleFunc("GET "+api.SignInPath, d.fromProvider)
	d.page("GET /device", askDevice)
	d.action("/device", allowDevice)
	d.page("GET /account", showAccount)
	d.action("/account/password", changePassword)
	d.formPage("/account/codes/start", startCodes)
	d.formPage("/account/codes", turnOnCodes)
	d.formPage("/account/codes/recovery", renewRecoveryCodes)
	d.action("/account/codes/off", turnOffCodes)
	d.mux.HandleFunc("POST /account/passkeys/start", d.startPasskey)
	d.action("/account/passkeys", addPasskey)
	d.action("/account/passkeys/{id}/remove", removePasskey)
	d.mux.HandleFunc("POST /login", d.signIn)
	d.mux.HandleFunc("POST /login/code", d.finishSignIn)
	d.mux.HandleFunc("POST /login/passkey/ask", d.askPasskey)
	d.mux.HandleFunc("POST /login/passkey", d.signInWithPasskey)
	d.page("GET /tokens/{token}/revoke", askRevokeToken)
	d.action("/tokens/{token}/revoke", revokeToken)
	d.page("GET /palette", showPalette)
	d.page("GET /new", needs("create-app", showNewApp))
	d.action("/new", createApp)
}

func (d *Dashboard) alertRoutes() {
	d.page("GET /alerts", showAlerts)
	d.page("GET /alerts/new", needs("set-alert-rule", newRule))
	d.formPage("/alerts/new", newRule)
	d.formPage("/alerts/check", checkRule)
	d.action("/alerts/rules", saveRule)
	d.page("GET /alerts/rules/{rule}", showRule)
	d.action("/alerts/rules/{rule}/switch", switchRule)
	d.action("/alerts/rules/{rule}/silence", silenceRule)
	d.page("GET /alerts/rules/{rule}/remove", needs("remove-alert-rule", askRemoveRule))
	d.action("/alerts/rules/{rule}/remove", removeRule)
	d.page("GET /alerts/targets/new", needs("set-alert-target", newTarget))
	d.formPage("/alerts/targets", addTarget)
	d.page("GET /alerts/targets/{target}/remove", needs("remove-alert-target", askRemoveTarget))
	d.action("/alerts/targets/{target}/remove", removeTarget)
	d.formPage("/alerts/test", testTargets)
}

// appRoutes registers the pages of an app and their forms.
func (d *Dashboard) appRoutes() {
	d.page("GET /apps/{app}", showApp)
	d.page("GET /apps/{app}/restart", needs("restart", askRestart))
	d.action("/apps/{app}/restart", restart)
	d.page("GET /apps/{app}/stop", needs("stop", askStop))
	d.action("/apps/{app}/stop", stop)
	d.action("/apps/{app}/start", start)
	d.page("GET /apps/{app}/maintenance", needs("set-maintenance", askMaintenance))
	d.action("/apps/{app}/maintenance", beginMaintenance)
	d.action("/apps/{app}/maintenance/end", endMaintenance)
	d.page("GET /apps/{app}/runs", showRuns)
	d.action("/apps/{app}/runs/{run}/stop", stopRun)
	d.page("GET /apps/{app}/deploys", showDeploys)
	d.page("GET /apps/{app}/deploys/{id}", showDeploy)
	d.action("/apps/{app}/deploys/{id}/cancel", cancelDeploy)
	d.action("/apps/{app}/deploys/{id}/promote", promoteDeploy)
	d.action("/apps/{app}/again", deployAgain)
	d.mux.HandleFunc("GET /apps/{app}/deploys/{id}/log", d.followBuild)
	d.page("GET /apps/{app}/logs", needs("read-logs", showLogs))
	d.mux.HandleFunc("GET /apps/{app}/logs/follow", d.followLogs)
	d.mux.HandleFunc("GET /apps/{app}/logs/download", d.saveLogs)
	d.page("GET /apps/{app}/metrics", showMetrics)
	d.page("GET /apps/{app}/releases", showReleases)
	d.page("GET /apps/{app}/releases/{release}/back", needs("rollback", askRollback))
	d.action("/apps/{app}/releases/{release}/back", rollBack)
	d.page("GET /apps/{app}/config", showConfig)
	d.formPage("/apps/{app}/config/more", moreConfig)
	d.formPage("/apps/{app}/config/check", askConfig)
	d.action("/apps/{app}/config", changeConfig)
	d.page("GET /apps/{app}/config/{variable}/reveal", needs("reveal-config", askRevealConfig))
	d.formPage("/apps/{app}/config/{variable}/reveal", revealConfig)
	d.page("GET /apps/{app}/scale", showScale)
	d.action("/apps/{app}/scale", scale)
	d.action("/apps/{app}/autoscale", autoscale)
	d.page("GET /apps/{app}/domains", showDomains)
	d.action("/apps/{app}/domains", addDomain)
	d.page("GET /apps/{app}/domains/{host}/remove", needs("remove-domain", askRemoveDomain))
	d.action("/apps/{app}/domains/{host}/remove", removeDomain)
	d.page("GET /apps/{app}/volumes", showVolumes)
	d.action("/apps/{app}/volumes", addVolume)
	d.action("/apps/{app}/volumes/attach", attachVolume)
	d.page("GET /apps/{app}/volumes/{volume}/detach", needs("detach-volume", askDetachVolume))
	d.action("/apps/{app}/volumes/{volume}/detach", detachVolume)
	d.page("GET /apps/{app}/volumes/{volume}/destroy", needs("destroy-volume", askDestroyVolume))
	d.action("/apps/{app}/volumes/{volume}/destroy", destroyVolume)
	d.page("GET /apps/{app}/drains", showAppDrains)
	d.page("GET /apps/{app}/terminal", needs("exec", showTerminal))
	d.mux.HandleFunc("GET /apps/{app}/shell", d.terminal)
	d.page("GET /apps/{app}/access", showAccess)
	d.action("/apps/{app}/access", setAccess)
	d.page("GET /apps/{app}/settings", showSettings)
	d.action("/apps/{app}/settings", changeSettings)
	d.action("/apps/{app}/rename", renameApp)
	d.action("/apps/{app}/traffic", changeTraffic)
	d.formPage("/apps/{app}/traffic/password", makePassword)
	d.action("/apps/{app}/traffic/open", endPassword)
	d.page("GET /apps/{app}/destroy", needs("destroy-app", askDestroyApp))
	d.action("/apps/{app}/destroy", destroyApp)
}

// noPage handles unknown URLs.
func noPage(context.Context, *visit) (*view, error) {
	return nil, cluster.NotFound("page", "page not found").WithHint("go to the Overview page")
}

// pageAbove returns the page to redirect to if r is a GET for a form's action URL, and "" otherwise. Browsers keep such
// a URL in their history when the form's response was a page.
func (d *Dashboard) pageAbove(r *http.Request) string {
	if r.Method != http.MethodGet || d.serves(http.MethodGet, r.URL.Path) || !d.serves(http.MethodPost, r.URL.Path) {
		return ""
	}
	at := path.Dir(r.URL.Path)
	for at != "/" && !d.serves(http.MethodGet, at) {
		at = path.Dir(at)
	}
	return (&url.URL{Path: at}).String()
}

// serves reports whether a route matches method and address.
func (d *Dashboard) serves(method, address string) bool {
	_, pattern := d.mux.Handler(&http.Request{Method: method, URL: &url.URL{Path: address}})
	return pattern != "/"
}
