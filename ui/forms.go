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

// action serves a form that changes something. do returns the page to go on with.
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

// question serves a form whose answer is a page of its own: a question that shows the effect
// of what was typed, or something that is shown only once.
func (d *Dashboard) question(pattern string, show func(context.Context, *visit) (*view, error)) {
	d.page("POST "+pattern, func(ctx context.Context, v *visit) (*view, error) {
		if err := v.checkForm(); err != nil {
			return nil, err
		}
		return show(ctx, v)
	})
}

// confirmation is a page between a wish and the change: it shows the effect first.
type confirmation struct {
	Question string
	Text     []string
	Changes  []changes
	Warning  string
	// Action takes the form, with Fields in it.
	Action string
	Fields map[string]string
	// Name has to be typed before something is gone for good; "" needs no such step.
	Name string
	// Long is text that may be added; nil offers no field.
	Long         *longField
	Button, Keep string
	Back         string // where Keep leads
	// Again is the address of the form that led here, which gets Fields; "" offers no way back.
	Again string
	Risky bool
}

// longField takes several lines of text.
type longField struct{ Name, Label, Placeholder string }

// changes are lines that come, go or become others.
type changes struct {
	Title string
	Lines []change
}

// change is one of them. Its sign says which.
type change struct {
	Sign string // "+", "−" or "~"; others are no change
	Name string
	Text string
}

// Class returns the sign's class in the style sheet.
func (c change) Class() string {
	return map[string]string{"+": "add", "−": "del", "~": "chg"}[c.Sign]
}

// confirm is the view of a confirmation.
func confirm(page *view, c *confirmation, command string) *view {
	page.page, page.Title, page.Command, page.Request, page.Body = "confirm", c.Question, command, "", c
	return page
}

// typed refuses a form in which the name was not repeated.
func (v *visit) typed(name string) error {
	if strings.TrimSpace(v.request.PostFormValue("name")) == name {
		return nil
	}
	return cluster.Invalid("confirm", "nothing was changed").Because("the name that was typed is not %s", name).WithHint("go back, and type the name")
}

// fieldOfPage names the field that holds the address of the form's page, where the browser shows another one.
const fieldOfPage = "page-of-form"

// kept is an answer that is changed before it is sent.
type kept struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (k *kept) Header() http.Header { return k.header }

func (k *kept) WriteHeader(status int) { k.status = status }

func (k *kept) Write(b []byte) (int, error) { return k.body.Write(b) }

// again answers a form that changed nothing with the page that it stands on: with why beside
// it, and with what was typed. It reports false if no page has that form.
func (d *Dashboard) again(w http.ResponseWriter, r *http.Request, why error) bool {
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
			explain(form, advice(e))
			for f := range elements(page, atom.Form) {
				f.AppendChild(element(atom.Input, "type", "hidden", "name", fieldOfPage, "value", address))
			}
			for body := range elements(page, atom.Body) {
				set(body, "data-answer", "") // the browser's address does not bring it back
			}
			var out bytes.Buffer
			if err := html.Render(&out, page); err != nil {
				return false
			}
			w.Header().Set("Content-Type", "text/html; charset=utf-8")
			w.WriteHeader(api.StatusOf(cluster.KindOf(why)))
			_, _ = w.Write(out.Bytes()) // a browser that left needs nothing
			return true
		}
	}
	return false
}

// pagesOfForm lists where the form of r may stand, the likeliest address first.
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

// pageAt returns the page at an address as the sender of r sees it; nil if there is none.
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
	answer := &kept{header: http.Header{}, status: http.StatusOK}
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

// advice is an error in sentences, without the hints that are for a command line.
func advice(e *cluster.Error) string {
	if e.Hint == "" || strings.Contains(e.Hint, "paas ") || strings.Contains(e.Hint, "--") {
		return sentence(e)
	}
	return sentence(e) + " " + capital(e.Hint) + "."
}

// formIn finds the form that was sent. Of several with one address it is the one with the same hidden fields.
func formIn(page *html.Node, r *http.Request) *html.Node {
	var first *html.Node
	for f := range elements(page, atom.Form) {
		if !strings.EqualFold(get(f, "method"), http.MethodPost) || !leadsTo(f, r.URL.Path) {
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

// leadsTo reports whether a form, or one of its buttons, is sent to a path.
func leadsTo(form *html.Node, path string) bool {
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
