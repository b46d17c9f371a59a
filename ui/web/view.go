package web

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/ui/humanize"
)

// View is a page before its frame is added.
type View struct {
	Template string // the template's name
	Title    string
	// App is "" on pages about the whole cluster.
	App cluster.AppName
	// Project is nil unless the page is about a project. InProject names it, or the project of App.
	Project   *api.ProjectInfo
	InProject cluster.ProjectName
	// ProjectTitle is the display name of InProject.
	ProjectTitle string
	// Temporary is set if InProject is a review environment.
	Temporary bool
	// Here is the URL of the menu's page that this page belongs to.
	Here string
	// Rail is the side navigation.
	Rail Menu
	// Command is the equivalent CLI command, and Request the API path with the same content. Either may be empty.
	Command, Request string
	Body             any
	// Refill, if not nil, has the values for the form that was submitted, when the page shows it again.
	Refill url.Values
	// FormTarget is another origin to which the page may send a form.
	FormTarget string
	// Watch names the apps whose changes a cluster-wide page shows immediately; it may hold AnyApp. Changes of other
	// apps appear within a few seconds.
	Watch []string
}

// AnyApp stands for all apps in View.Watch.
const AnyApp = "*"

// frame is the data of every page's template.
type frame struct {
	*View
	visit       *Visit
	Me          *rest.Actor
	Theme       string
	Key         string // of forms, see formKey
	StaleReason string // why the page may be stale; "" when it is not
	// Index is the Raft index that the page shows at least.
	Index uint64
	// FormResponse is set if the page is the response to a form, so that its URL alone does not reproduce it.
	FormResponse bool
}

// frame returns the data for the template of a page.
func (v *Visit) frame(page *View) frame {
	r := v.Request
	f := frame{View: page, visit: v, Me: v.Actor, Theme: ThemeOf(r), Key: formKey(v.session), FormResponse: r.Method != http.MethodGet}
	if v.Status != nil {
		f.Index = v.Status.Index
	}
	v.mu.Lock()
	if v.lost != nil {
		f.StaleReason = humanize.Sentence(v.lost)
	}
	v.mu.Unlock()
	return f
}

// Topic names the app that the page is about; "*" is the whole cluster.
func (f frame) Topic() string { return cmp.Or(string(f.App), "*") }

// Watched returns Watch for the script.
func (f frame) Watched() string { return strings.Join(f.Watch, " ") }

// render sends a page. It buffers the page, so that a template error sends nothing partial.
func (s *Site) render(w http.ResponseWriter, r *http.Request, v *Visit, page *View, status int) {
	if page.FormTarget != "" {
		w.Header().Set("Content-Security-Policy", strings.Replace(policy, ownForms, ownForms+" "+page.FormTarget, 1))
	}
	s.Send(w, r, page.Template, "frame", v.frame(page), status)
}

// Send responds with the template part of a page. Pages of signed-in users do not need it.
func (s *Site) Send(w http.ResponseWriter, r *http.Request, page, part string, data any, status int) {
	var body bytes.Buffer
	t, err := s.pages[page]()
	if err == nil {
		err = t.ExecuteTemplate(&body, part, data)
	}
	if err != nil {
		s.Log.Error("cannot render page", "page", page, "err", err)
		http.Error(w, "Cannot show this page. See the server's log for details.", http.StatusInternalServerError)
		return
	}
	if f, ok := data.(frame); ok { // the script pauses in proportion to it
		w.Header().Set("Server-Timing", fmt.Sprintf("page;dur=%d", time.Since(f.visit.Now).Milliseconds()))
		if f.Refill != nil {
			refillPage(&body, r, f.Refill)
		}
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write(body.Bytes()) // fails only if the browser has left
}

// May reports whether the user may call a route, for the app or the project that the page is about.
func (f frame) May(route string) bool {
	if f.Project != nil {
		return f.visit.MayInProject(route, &f.Project.ProjectSummary)
	}
	return f.visit.May(route, f.App)
}

// MayIn reports the same for another app.
func (f frame) MayIn(route string, app cluster.AppName) bool { return f.visit.May(route, app) }

// MayDrain reports whether the user may handle drains of an app; "" means the whole cluster.
func (f frame) MayDrain(app cluster.AppName) bool { return f.Me.May(api.DrainRole(app), app) }

// RequiredRole returns the lowest role that may call a route, in the plural.
func (f frame) RequiredRole(route string) string { return f.visit.RequiredRole(route) }

// DrainRole returns the lowest role that may manage the drains of an app, in the plural.
func (f frame) DrainRole(app cluster.AppName) string { return rolePlural(api.DrainRole(app)) }

// RowsShown limits the rows of a long list that a page shows at first. The style sheet and the
// template "rest" have the same number.
const RowsShown = 30

// OneNode reports whether the cluster has a single node. Pages then omit zones, routers and the placement of replicas.
func (f frame) OneNode() bool { return f.visit.Status != nil && f.visit.Status.Nodes == 1 }

// Zone returns the browser's time zone.
func (f frame) Zone() *time.Location { return f.visit.Zone() }

// Origin returns the scheme and the host at which the browser has opened the dashboard.
func (f frame) Origin() string { return Origin(f.visit.Request) }
