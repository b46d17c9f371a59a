package ui

import (
	"bytes"
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"path"
	"strings"

	"paas/api"
	"paas/cluster"
)

//go:embed pages
var pageFiles embed.FS

// view is a page before its frame is added.
type view struct {
	page  string // the template's name
	Title string
	// App is "" on pages about the whole cluster.
	App cluster.AppName
	// Here is the URL of the rail's entry that this page belongs to.
	Here string
	// Rail is the side navigation.
	Rail []link
	// Command is the equivalent CLI command, and Request the API path with the same content. Either may be empty.
	Command, Request string
	Body             any
	// formTarget is another origin to which the page may send a form.
	formTarget string
}

// link is a navigation entry with an optional note. A link without an address is a separator.
type link struct{ Address, Name, Note string }

// frame is the data of every page's template.
type frame struct {
	*view
	visit       *visit
	Me          *api.Actor
	Theme       string
	Key         string // of forms, see formKey
	StaleReason string // why the page may be stale; "" when it is not
	// Index is the Raft index that the page shows at least.
	Index uint64
	// FormResponse is set if the page is the response to a form, so that its URL alone does not reproduce it.
	FormResponse bool
}

// Topic names the app whose changes make the browser fetch the page again; "*" is any change.
func (f frame) Topic() string { return cmp.Or(string(f.App), "*") }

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
}

// pages are the parsed templates by name.
type pages struct{ all map[string]*template.Template }

// loadPages parses each page together with the frame and the shared parts.
func loadPages(files *assets) (*pages, error) {
	p := &pages{all: map[string]*template.Template{}}
	shared, err := template.New("shared").Funcs(functions(files)).ParseFS(pageFiles, "pages/frame.html", "pages/parts.html")
	if err != nil {
		return nil, err
	}
	entries, err := pageFiles.ReadDir("pages")
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		name := strings.TrimSuffix(e.Name(), ".html")
		if name == "frame" || name == "parts" {
			continue
		}
		t, err := shared.Clone()
		if err != nil {
			return nil, err
		}
		if p.all[name], err = t.ParseFS(pageFiles, path.Join("pages", e.Name())); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// render sends a page. It buffers the page, so that a template error sends nothing partial.
func (d *Dashboard) render(w http.ResponseWriter, r *http.Request, v *visit, page *view, status int) {
	f := frame{view: page, visit: v, Me: v.actor, Theme: themeOf(r), Key: formKey(v.session), FormResponse: r.Method != http.MethodGet}
	if v.status != nil {
		f.Index = v.status.Index
	}
	v.mu.Lock()
	if v.lost != nil {
		f.StaleReason = sentence(v.lost)
	}
	v.mu.Unlock()
	if page.formTarget != "" {
		w.Header().Set("Content-Security-Policy", strings.Replace(policy, ownForms, ownForms+" "+page.formTarget, 1))
	}
	d.send(w, r, page.page, "frame", f, status)
}

func (d *Dashboard) renderLogin(w http.ResponseWriter, r *http.Request, status int, page loginPage) {
	page.Theme, page.Passkeys = themeOf(r), hasHostName(r)
	if page.Login {
		page.Provider = d.providerName(r)
	}
	d.send(w, r, "login", "door", page, status)
}

func (d *Dashboard) send(w http.ResponseWriter, r *http.Request, page, part string, data any, status int) {
	var body bytes.Buffer
	if err := d.pages.all[page].ExecuteTemplate(&body, part, data); err != nil {
		d.log.Error("cannot render page", "page", page, "err", err)
		http.Error(w, "Cannot show this page. See the server's log for details.", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write(body.Bytes()) // fails only if the browser has left
}

// problem is the content of an error page.
type problem struct {
	Message, Reason, Hint string
	Back                  string // the page nearest to a form's address; "" after other requests
}

// fail shows an error, next to the form if one was submitted, or redirects to the login page.
func (d *Dashboard) fail(w http.ResponseWriter, r *http.Request, v *visit, err error) {
	if errors.Is(err, errLoggedOut) || cluster.KindOf(err) == cluster.KindUnauthenticated {
		http.Redirect(w, r, loginFor(r), http.StatusSeeOther)
		return
	}
	if r.Context().Err() != nil {
		return // the browser has navigated away
	}
	if d.redisplayForm(w, r, err) {
		return
	}
	p := problem{Message: "Cannot show this page", Reason: "see the server's log for details"}
	var e *cluster.Error
	if errors.As(err, &e) {
		p = problem{Message: e.Message, Reason: e.Reason, Hint: e.Hint}
	} else {
		d.log.Error("cannot build page", "path", r.URL.Path, "err", err)
	}
	if r.Method == http.MethodPost {
		p.Back = cmp.Or(d.pageAbove(&http.Request{Method: http.MethodGet, URL: r.URL}), (&url.URL{Path: r.URL.Path}).String())
	}
	page := &view{page: "problem", Title: capital(p.Message), Body: p}
	if v.actor != nil {
		page.Rail = v.rail()
	}
	d.render(w, r, v, page, api.StatusOf(cluster.KindOf(err)))
}

// need returns the API's error if the user may not call the named route for app.
func (v *visit) need(route string, app cluster.AppName) error {
	r := v.routes[route]
	if r == nil {
		return fmt.Errorf("the API has no route %s", route)
	}
	return r.Allow(*v.actor, app)
}

// may reports whether the user may call a route.
func (v *visit) may(route string, app cluster.AppName) bool { return v.need(route, app) == nil }

// seesCluster reports whether the user may view the whole cluster.
func (v *visit) seesCluster() bool { return v.may("list-nodes", "") }

// needs restricts show to users that may call a route, so that no one fills in a form that the API would reject.
func needs(route string, show func(context.Context, *visit) (*view, error)) func(context.Context, *visit) (*view, error) {
	return func(ctx context.Context, v *visit) (*view, error) {
		if err := v.need(route, cluster.AppName(v.request.PathValue("app"))); err != nil {
			return nil, err
		}
		return show(ctx, v)
	}
}

// requiredRole returns the lowest role that may call a route, in the plural: "Developers".
func (v *visit) requiredRole(route string) string { return rolePlural(v.routes[route].Role) }

func rolePlural(role cluster.Role) string { return capital(role.String()) + "s" }

// May reports whether the user may call a route, for the app that the page is about.
func (f frame) May(route string) bool { return f.visit.may(route, f.App) }

// MayIn reports the same for another app.
func (f frame) MayIn(route string, app cluster.AppName) bool { return f.visit.may(route, app) }

// MayDrain reports whether the user may handle drains of an app; "" means the whole cluster.
func (f frame) MayDrain(app cluster.AppName) bool { return f.Me.NeedDrain(app) == nil }

// RequiredRole returns the lowest role that may call a route, in the plural.
func (f frame) RequiredRole(route string) string { return f.visit.requiredRole(route) }

// DrainRole returns the lowest role that may manage the drains of an app, in the plural.
func (f frame) DrainRole(app cluster.AppName) string { return rolePlural(api.DrainRole(app)) }
