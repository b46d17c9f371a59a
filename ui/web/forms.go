package web

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"

	"paas/api/rest"
	"paas/cluster"
)

// Action serves a form that changes something. do returns the URL to redirect to.
func (s *Site) Action(pattern string, do func(context.Context, *Visit) (string, error)) {
	s.mux.HandleFunc("POST "+pattern, func(w http.ResponseWriter, r *http.Request) {
		v, err := s.Authenticate(r)
		if err == nil {
			err = v.CheckForm()
		}
		var to string
		if err == nil {
			to, err = do(r.Context(), v)
		}
		if err != nil {
			s.Fail(w, r, v, err)
			return
		}
		http.Redirect(w, r, to, http.StatusSeeOther)
	})
}

// FormPage serves a form whose response is a page: a preview of the change, or a result that is shown only once.
func (s *Site) FormPage(pattern string, show PageFunc) {
	s.page("POST "+pattern, func(ctx context.Context, v *Visit) (*View, error) {
		if err := v.CheckForm(); err != nil {
			return nil, err
		}
		return show(ctx, v)
	})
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
func (s *Site) redisplayForm(w http.ResponseWriter, r *http.Request, why error) bool {
	var e *cluster.Error
	if r.Method != http.MethodPost || !errors.As(why, &e) {
		return false
	}
	for _, address := range pagesOfForm(r) {
		page := s.pageAt(r, address)
		if page == nil {
			continue
		}
		if form := formIn(page, r); form != nil {
			refill(form, r.PostForm)
			insertError(form, e)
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
			w.WriteHeader(rest.StatusOf(cluster.KindOf(why)))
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
		all = append(all, OwnAddress(at))
	}
	if from, err := url.Parse(r.Referer()); err == nil && from.Host == r.Host {
		all = append(all, OwnAddress(from.RequestURI()))
	}
	for at := r.URL.Path; at != "/" && at != "."; at = at[:max(1, strings.LastIndexByte(at, '/'))] {
		all = append(all, (&url.URL{Path: at}).RequestURI())
	}
	return slices.Compact(all)
}

// pageAt renders the page at address for the sender of r. It returns nil if there is none.
func (s *Site) pageAt(r *http.Request, address string) *html.Node {
	at, err := url.Parse(address)
	if err != nil {
		return nil
	}
	ask := r.Clone(r.Context())
	ask.Method, ask.URL, ask.RequestURI, ask.Body, ask.ContentLength = http.MethodGet, at, address, http.NoBody, 0
	ask.Form, ask.PostForm = nil, nil
	if _, pattern := s.mux.Handler(ask); !s.shown[pattern] {
		return nil
	}
	answer := &responseBuffer{header: http.Header{}, status: http.StatusOK}
	s.mux.ServeHTTP(answer, ask)
	if answer.status != http.StatusOK {
		return nil
	}
	page, err := html.Parse(&answer.body)
	if err != nil {
		return nil
	}
	return page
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

// pageAbove returns the page to redirect to if r is a GET for a form's action URL, and "" otherwise. Browsers keep such
// a URL in their history when the form's response was a page.
func (s *Site) pageAbove(r *http.Request) string {
	if r.Method != http.MethodGet || s.serves(http.MethodGet, r.URL.Path) || !s.serves(http.MethodPost, r.URL.Path) {
		return ""
	}
	at := path.Dir(r.URL.Path)
	for at != "/" && !s.serves(http.MethodGet, at) {
		at = path.Dir(at)
	}
	return (&url.URL{Path: at}).String()
}

// serves reports whether a route matches method and address.
func (s *Site) serves(method, address string) bool {
	_, pattern := s.mux.Handler(&http.Request{Method: method, URL: &url.URL{Path: address}})
	return pattern != "/"
}

// ChangeWait limits how long a page waits for a change to finish. The server completes it in any case.
const ChangeWait = 2 * time.Second
