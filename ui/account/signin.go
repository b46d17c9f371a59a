package account

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/ui/humanize"
	"paas/ui/web"
)

// showEnter shows a form instead of signing in, so that link previews do not use up a single-use link. The script
// submits the form automatically.
func (h handler) showEnter(w http.ResponseWriter, r *http.Request) {
	token := r.URL.Query().Get("token")
	if token == "" { // the form's action URL, from the browser's history
		http.Redirect(w, r, "/", http.StatusSeeOther)
		return
	}
	h.renderLogin(w, r, http.StatusOK, loginPage{Title: "Open the dashboard", Token: token, To: r.URL.Query().Get("to")})
}

// enter exchanges a one-time token for a session.
func (h handler) enter(w http.ResponseWriter, r *http.Request) {
	client := h.API.As(cluster.Redacted(r.PostFormValue("token")), r.RemoteAddr, nil)
	made, err := client.Login(r.Context(), api.Login{Name: browserName(r.UserAgent()), Session: true})
	if err != nil {
		why := "This link has expired or was already used."
		if cluster.KindOf(err) != cluster.KindUnauthenticated {
			why = humanize.Sentence(err)
		}
		h.renderLogin(w, r, rest.StatusOf(cluster.KindOf(err)), loginPage{Title: "Sign in", Problem: why})
		return
	}
	h.KeepSession(w, r, made)
	to := web.OwnAddress(r.PostFormValue("to"))
	if made.Invited {
		to = "/account" // an invited user chooses a password first
	} else if to == "/" && needsOwner(r.Context(), h.API.As(cluster.Redacted(made.Text), r.RemoteAddr, nil), made) {
		to = "/setup"
	}
	http.Redirect(w, r, to, http.StatusSeeOther)
}

func (h handler) showLogin(w http.ResponseWriter, r *http.Request) {
	h.renderLogin(w, r, http.StatusOK, loginPage{Title: "Sign in", Login: true, To: r.URL.Query().Get("to")})
}

// logout ends the session on all servers.
func (h handler) logout(w http.ResponseWriter, r *http.Request) {
	v, err := h.Authenticate(r)
	if err == nil {
		err = v.CheckForm()
	}
	if err == nil {
		err = v.API.Logout(r.Context())
	}
	if err != nil && err != web.ErrLoggedOut {
		h.Fail(w, r, v, err)
		return
	}
	h.DropSession(w, r)
	http.Redirect(w, r, "/login", http.StatusSeeOther)
}

// browserName derives a session's label from the User-Agent header.
func browserName(agent string) string {
	browser, system := "browser", ""
	for _, b := range [][2]string{{"Edg/", "Edge"}, {"OPR/", "Opera"}, {"Firefox/", "Firefox"}, {"Chrome/", "Chrome"},
		{"Safari/", "Safari"}} {
		if strings.Contains(agent, b[0]) {
			browser = b[1]
			break
		}
	}
	for _, s := range [][2]string{{"Android", "Android"}, {"iPhone", "iPhone"}, {"iPad", "iPad"}, {"Windows", "Windows"},
		{"Mac OS X", "macOS"}, {"Linux", "Linux"}} {
		if strings.Contains(agent, s[0]) {
			system = " on " + s[1]
			break
		}
	}
	return browser + system
}

// signIn checks a password and, if needed, the second factor. Some password managers submit both together.
func (h handler) signIn(w http.ResponseWriter, r *http.Request) {
	client := h.Anonymous(r)
	made, err := client.CreateSession(r.Context(),
		api.CreateSession{User: cluster.UserName(strings.TrimSpace(r.PostFormValue("user"))),
			Password: cluster.Redacted(r.PostFormValue("password")), Name: browserName(r.UserAgent())})
	if err != nil {
		h.renderLogin(w, r, rest.StatusOf(cluster.KindOf(err)),
			loginPage{Title: "Sign in", Problem: humanize.Sentence(err), Login: true, To: r.PostFormValue("to")})
		return
	}
	switch {
	case made.SecondFactor == nil:
		h.signedIn(w, r, made.NewToken)
	case r.PostFormValue("code") == "":
		h.renderLogin(w, r, http.StatusOK,
			loginPage{Title: "Two-factor authentication", Second: made.SecondFactor, To: r.PostFormValue("to")})
	default:
		h.showFactor(w, r, made.SecondFactor)
	}
}

// finishSignIn checks the second factor after the password.
func (h handler) finishSignIn(w http.ResponseWriter, r *http.Request) {
	h.showFactor(w, r, &api.SecondFactor{Ticket: cluster.Redacted(r.PostFormValue("ticket")),
		User: cluster.UserName(r.PostFormValue("user"))})
}

// showFactor completes a login with the code in the form, or asks for another one.
func (h handler) showFactor(w http.ResponseWriter, r *http.Request, second *api.SecondFactor) {
	made, err := h.Anonymous(r).FinishSession(r.Context(),
		api.FinishSession{User: second.User, Ticket: second.Ticket,
			Code: cluster.Redacted(r.PostFormValue("code")), Name: browserName(r.UserAgent())})
	if err == nil {
		h.signedIn(w, r, made)
		return
	}
	page := loginPage{Title: "Two-factor authentication", Problem: humanize.Sentence(err), Second: second, To: r.PostFormValue("to")}
	if web.CodeOf(err) == api.CodeTicket {
		page.Title, page.Login, page.Second = "Sign in", true, nil
	}
	h.renderLogin(w, r, rest.StatusOf(cluster.KindOf(err)), page)
}

func (h handler) signedIn(w http.ResponseWriter, r *http.Request, made *api.NewToken) {
	h.KeepSession(w, r, made)
	http.Redirect(w, r, web.OwnAddress(r.PostFormValue("to")), http.StatusSeeOther)
}

// askDevice asks the user to approve a CLI login.
func askDevice(ctx context.Context, v *web.Visit) (*web.View, error) {
	code := strings.ToUpper(strings.TrimSpace(v.Request.URL.Query().Get("code")))
	x, err := v.API.Device(ctx, code)
	if cluster.KindOf(err) == cluster.KindNotFound && v.Request.URL.Query().Has("done") {
		return &web.View{Template: "device", Title: "CLI logged in", Here: "/", Rail: v.Rail(), Body: struct{}{}}, nil
	}
	if err != nil {
		return nil, err
	}
	return web.Confirm(v.ClusterView("", "CLI login", "/account"),
		&web.Confirmation{Question: fmt.Sprintf("Approve CLI login %s?", code),
			Text: []string{fmt.Sprintf("%s at %s requested a login %s ago. It will have the same permissions as you.", x.Name, x.Source,
				humanize.Ago(x.StartAt, v.Now))},
			Warning: "Approve only if you started this login and the CLI shows the same code.",
			Action:  "/device", Fields: map[string]string{"code": code}, Button: "Approve", Keep: "Cancel", Back: "/"}, ""), nil
}

func allowDevice(ctx context.Context, v *web.Visit) (string, error) {
	code := v.Request.PostFormValue("code")
	return "/device?" + url.Values{"code": {code}, "done": {"yes"}}.Encode(), v.API.AllowDevice(ctx, code)
}

// loginPage is a page for users that are not signed in.
type loginPage struct {
	Title, Problem string
	Token          string // of a login link
	Login          bool   // asks for name and password
	// Second asks for a second factor.
	Second *api.SecondFactor
	// Passkeys is set if passkeys work at this address.
	Passkeys bool
	To       string // the return URL
	// Provider names the identity provider to offer; "" if there is none.
	Provider string
	Theme    string
	// Continue is the URL of an app that the browser is about to open.
	Continue string
	// Confirm asks before the browser opens an app at a custom domain.
	Confirm *visitConfirmation
}

func (h handler) renderLogin(w http.ResponseWriter, r *http.Request, status int, page loginPage) {
	page.Theme, page.Passkeys = web.ThemeOf(r), hasHostName(r)
	if page.Login {
		page.Provider = h.providerName(r)
		if app := siteIn(page.To); app != "" {
			page.Title += " to " + string(app)
		}
	}
	h.Send(w, r, "login", "door", page, status)
}
