package account

import (
	"net/http"
	"net/url"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// visitConfirmation is the form that confirms a sign-in at Host.
type visitConfirmation struct{ App, Host, Action, Key string }

// visitApp returns a signed-in user to the app whose router has sent them here.
func (h handler) visitApp(w http.ResponseWriter, r *http.Request) {
	v, err := h.Authenticate(r)
	if err != nil && (v.Actor == nil || cluster.KindOf(err) != cluster.KindForbidden) { // CreateVisit explains a missing role
		h.Fail(w, r, v, err)
		return
	}
	q := r.URL.Query()
	if len(q) == 0 {
		h.visitOnlySite(w, r, v)
		return
	}
	in := api.CreateVisit{App: cluster.AppName(q.Get("app")), URL: q.Get("url"), Browser: q.Get("browser")}
	if r.Method == http.MethodPost {
		if err := v.CheckForm(); err != nil {
			h.Fail(w, r, v, err)
			return
		}
		in.Confirmed = r.PostFormValue("host")
	}
	made, err := v.API.CreateVisit(r.Context(), in)
	if err != nil {
		h.Fail(w, r, v, err)
		return
	}
	if made.Confirm != "" {
		h.renderLogin(w, r, http.StatusOK, loginPage{Title: "Sign in to " + made.Confirm + "?",
			Confirm: &visitConfirmation{App: q.Get("app"), Host: made.Confirm, Action: "/visit?" + q.Encode(), Key: v.FormKey()}})
		return
	}
	h.openSite(w, r, api.Site{App: in.App, URL: made.URL})
}

// visitOnlySite opens the user's site if there is exactly one. Otherwise the overview lists them.
func (h handler) visitOnlySite(w http.ResponseWriter, r *http.Request, v *web.Visit) {
	if sites, err := v.API.Sites(r.Context()); err == nil && len(sites) == 1 {
		h.openSite(w, r, sites[0])
		return
	}
	http.Redirect(w, r, "/", http.StatusSeeOther)
}

// openSite sends the browser to an app. After a form, the Content-Security-Policy would block a redirect to another origin.
func (h handler) openSite(w http.ResponseWriter, r *http.Request, site api.Site) {
	w.Header().Set("Refresh", "0; url="+site.URL)
	h.renderLogin(w, r, http.StatusOK, loginPage{Title: "Opening " + string(site.App), Continue: site.URL})
}

// siteIn returns the app that a return URL leads to, or "".
func siteIn(to string) cluster.AppName {
	u, err := url.Parse(to)
	if err != nil || u.Path != "/visit" || cluster.AppName(u.Query().Get("app")).Validate() != nil {
		return ""
	}
	return cluster.AppName(u.Query().Get("app"))
}
