package web

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"paas/api/rest"
	"paas/cluster"
	"paas/ui/advice"
	"paas/ui/humanize"
)

// CodeOf returns the code of an API error, or "".
func CodeOf(err error) string {
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		return e.Code
	}
	return ""
}

// Hint returns the fixes of an API error as a sentence that names pages and fields.
func Hint(fixes cluster.Fixes) []advice.Part {
	parts := slices.DeleteFunc(advice.Of(fixes), func(p advice.Part) bool { return p.Text == "" })
	if len(parts) == 0 {
		return nil
	}
	parts[0].Text = humanize.Capital(parts[0].Text)
	if hint := fixes.String(); strings.Contains(hint, "\n") || strings.HasSuffix(hint, ".") { // a last line may be something to copy
		return parts
	}
	return append(parts, advice.Part{Text: "."})
}

// Explain formats an error with its hint, as plain text.
func Explain(err error) string {
	text := humanize.Sentence(err) + " "
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		text += advice.Plain(Hint(e.AllFixes()))
	}
	return strings.TrimSpace(text)
}

// Rejected is the error of an Action that shows a page of its own, with what the user has typed.
type Rejected struct {
	Cause error
	Page  *View
}

func (r *Rejected) Error() string { return r.Cause.Error() }

// IsNotFound reports whether err has KindNotFound.
func IsNotFound(err error) bool { return cluster.KindOf(err) == cluster.KindNotFound }

// IgnoreForbidden drops the error of a part that the user may not see.
func IgnoreForbidden(err error) error {
	if cluster.KindOf(err) == cluster.KindForbidden {
		return nil
	}
	return err
}

// IgnoreMetricsError drops any error of a metrics query, because pages work without charts.
func IgnoreMetricsError(error) error { return nil }

// noPage handles unknown URLs.
func noPage(context.Context, *Visit) (*View, error) {
	return nil, cluster.NotFound("page", "page not found").WithHint("go to the Overview page")
}

// problem is the content of an error page.
type problem struct {
	Message, Reason string
	Hint            cluster.Fixes
	Back            string // the page nearest to a form's address; "" after other requests
}

// Fail shows an error, next to the form if one was submitted, or redirects to the login page.
func (s *Site) Fail(w http.ResponseWriter, r *http.Request, v *Visit, err error) {
	if errors.Is(err, ErrLoggedOut) || cluster.KindOf(err) == cluster.KindUnauthenticated {
		http.Redirect(w, r, loginFor(r), http.StatusSeeOther)
		return
	}
	if r.Context().Err() != nil {
		return // the browser has navigated away
	}
	if rejected, ok := errors.AsType[*Rejected](err); ok {
		s.render(w, r, v, rejected.Page, rest.StatusOf(cluster.KindOf(rejected.Cause)))
		return
	}
	if s.redisplayForm(w, r, err) {
		return
	}
	p := s.problemOf(r, err)
	if r.Method == http.MethodPost {
		p.Back = cmp.Or(s.pageAbove(&http.Request{Method: http.MethodGet, URL: r.URL}), (&url.URL{Path: r.URL.Path}).String())
	}
	page := &View{Template: "problem", Title: humanize.Capital(p.Message), Body: p}
	if v.Actor != nil {
		page.Rail = v.Rail()
	}
	s.render(w, r, v, page, rest.StatusOf(cluster.KindOf(err)))
}

// problemOf returns what the user may know of an error. It logs an unexpected one.
func (s *Site) problemOf(r *http.Request, err error) problem {
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		return problem{Message: e.Message, Reason: strings.TrimSuffix(e.Reason, "."), Hint: e.AllFixes()}
	}
	s.Log.Error("cannot build page", "path", r.URL.Path, "err", err)
	return problem{Message: "Something went wrong", Reason: "see the server's log for details"}
}

// IgnoreNotFound drops the error of a record that need not exist.
func IgnoreNotFound(err error) error {
	if IsNotFound(err) {
		return nil
	}
	return err
}
