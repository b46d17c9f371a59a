package account

import (
	"net/http"

	"paas/api"
	"paas/cluster"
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
	// After the sign-in form, the Content-Security-Policy would block a redirect to another origin.
	w.Header().Set("Refresh", "0; url="+made.URL)
	h.renderLogin(w, r, http.StatusOK, loginPage{Title: "Opening " + q.Get("app"), Continue: made.URL})
}
