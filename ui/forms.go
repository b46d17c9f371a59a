package ui

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"

	"paas/api"
	"paas/cluster"
)

// action serves a form that changes something. do returns the URL to redirect to.
func (d *Dashboard) action(pattern string, do func(context.Context, *visit) (string, error)) {
	d.mux.HandleFunc("POST "+pattern, func(w http.ResponseWriter, r *http.Request) {
		v, err := d.visit(r)
		if err == nil {
			err = v.checkForm()
		}
		var to string
		if err == nil {
			to, err = do(r.Context(), v)
		}
		if err != nil {
			d.fail(w, r, v, err)
			return
		}
		http.Redirect(w, r, to, http.StatusSeeOther)
	})
}

// formPage serves a form whose response is a page: a preview of the change, or a result that is shown only once.
func (d *Dashboard) formPage(pattern string, show func(context.Context, *visit) (*view, error)) {
	d.page("POST "+pattern, func(ctx context.Context, v *visit) (*view, error) {
		if err := v.checkForm(); err != nil {
			return nil, err
		}
		return show(ctx, v)
	})
}

// confirmation is a page that previews a change and asks the user to confirm it.
type confirmation struct {
	Question string
	Text     []string
	Changes  []changes
	Warning  string
	// Action is the URL that receives the form, with Fields as hidden fields.
	Action string
	Fields map[string]string
	// Name must be typed to confirm an irreversible deletion; "" skips that step.
	Name string
	// Long is an optional text area; nil offers none.
	Long         *longField
	Button, Keep string
	Back         string // the URL behind Keep
	// Again is the URL of the original form, which gets Fields for editing; "" offers no way back.
	Again string
	Risky bool
}

// longField is a text area.
type longField struct{ Name, Label, Placeholder string }

// changes is a titled list of additions, removals and modifications.
type changes struct {
	Title string
	Lines []change
}

// change is one line of changes.
type change struct {
	Sign string // "+", "−" or "~"; others are no change
	Name string
	Text string
}

// Class returns the sign's class in the style sheet.
func (c change) Class() string {
	return map[string]string{"+": "add", "−": "del", "~": "chg"}[c.Sign]
}

// confirm returns the view of a confirmation.
func confirm(page *view, c *confirmation, command string) *view {
	page.page, page.Title, page.Command, page.Request, page.Body = "confirm", c.Question, command, "", c
	return page
}

// checkTypedName returns an error unless the user typed name into the form.
func (v *visit) checkTypedName(name string) error {
	if strings.TrimSpace(v.request.PostFormValue("name")) == name {
		return nil
	}
	return cluster.Invalid("confirm", "nothing was changed").Because("the name you entered is not %s", name).
		WithHint("go back and enter the name")
}

// fieldOfPage is the form field that holds the URL of the form's page, when the browser shows another URL.
const fieldOfPage = "page-of-form"

// responseBuffer records a response so that it can be edited before it is sent.
type responseBuffer struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (k *responseBuffer) Header() http.Header { return k.header }

func (k *responseBuffer) WriteHeader(status int) { k.status = status }

func (k *responseBuffer) Write(b []byte) (int, error) { return k.body.Write(b) }

// redisplayForm responds to a rejected form with the page that contains it, with the error and the entered values. It
// returns false if no page has that form.
func (d *Dashboard) redisplayForm(w http.ResponseWriter, r *http.Request, why error) bool {
	var e *cluster.Error
	if r.Method != http.MethodPost || !errors.As(why, &e) {
		return false
	}
	for _, address := range pagesOfForm(r) {
		page := d.pageAt(r, address)
		if page == nil {
			continue
		}
		if form := formIn(page, r); form != nil {
			refill(form, r.PostForm)
			insertError(form, advice(e))
			for f := range elements(page, atom.Form) {
				f.AppendChild(element(atom.Input, "type", "hidden", "name", fieldOfPage, "value", address))
			}
			for body := range elements(page, atom.Body) {
				set(body, "data-answer", "") // reloading the browser's URL does not reproduce this page
			}
			var out bytes.Buffer
			if err := html.Render(&out, page); err != nil {
				return false
			}
			w.Header().Set("Content-Type", "text/html; charset=utf-8")
			w.WriteHeader(api.StatusOf(cluster.KindOf(why)))
			_, _ = w.Write(out.Bytes()) // fails only if the browser has left
			return true
		}
	}
	return false
}

// pagesOfForm lists the URLs that may contain the form of r, the likeliest first.
func pagesOfForm(r *http.Request) []string {
	var all []string
	if at := r.PostForm.Get(fieldOfPage); at != "" {
		all = append(all, ownAddress(at))
	}
	if from, err := url.Parse(r.Referer()); err == nil && from.Host == r.Host {
		all = append(all, ownAddress(from.RequestURI()))
	}
	for at := r.URL.Path; at != "/" && at != "."; at = at[:max(1, strings.LastIndexByte(at, '/'))] {
		all = append(all, (&url.URL{Path: at}).RequestURI())
	}
	return slices.Compact(all)
}

// pageAt renders the page at address for the sender of r. It returns nil if there is none.
func (d *Dashboard) pageAt(r *http.Request, address string) *html.Node {
	at, err := url.Parse(address)
	if err != nil {
		return nil
	}
	ask := r.Clone(r.Context())
	ask.Method, ask.URL, ask.RequestURI, ask.Body, ask.ContentLength = http.MethodGet, at, address, http.NoBody, 0
	ask.Form, ask.PostForm = nil, nil
	if _, pattern := d.mux.Handler(ask); !d.shown[pattern] {
		return nil
	}
	answer := &responseBuffer{header: http.Header{}, status: http.StatusOK}
	d.mux.ServeHTTP(answer, ask)
	if answer.status != http.StatusOK {
		return nil
	}
	page, err := html.Parse(&answer.body)
	if err != nil {
		return nil
	}
	return page
}

// advice formats an error with its hint, unless the hint is for the CLI.
func advice(e *cluster.Error) string {
	if e.Hint == "" || strings.Contains(e.Hint, "paas ") || strings.Contains(e.Hint, "--") {
		return sentence(e)
	}
	return sentence(e) + " " + capital(e.Hint) + "."
}

// formIn finds the submitted form in page. Of several with the same action, it prefers matching hidden fields.
func formIn(page *html.Node, r *http.Request) *html.Node {
	var first *html.Node
	for f := range elements(page, atom.Form) {
		if !strings.EqualFold(get(f, "method"), http.MethodPost) || !submitsTo(f, r.URL.Path) {
			continue
		}
		same := true
		for in := range elements(f, atom.Input) {
			name := get(in, "name")
			same = same && (get(in, "type") != "hidden" || name == "key" || slices.Contains(r.PostForm[name], get(in, "value")))
		}
		if same {
			return f
		}
		if first == nil {
			first = f
		}
	}
	return first
}

// submitsTo reports whether a form, or one of its buttons, submits to path.
func submitsTo(form *html.Node, path string) bool {
	is := func(address string) bool {
		u, err := url.Parse(address)
		return err == nil && address != "" && u.Path == path
	}
	for b := range elements(form, atom.Button) {
		if is(get(b, "formaction")) {
			return true
		}
	}
	return is(get(form, "action"))
}
