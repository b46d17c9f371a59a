package web

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"paas/cluster"
)

func TestLoginLeadsToNoOtherSite(t *testing.T) {
	for to, want := range map[string]string{
		"/apps/blog/logs?q=a%20b": "/apps/blog/logs?q=a%20b", "/": "/",
		"": "/", "apps": "/", "https://evil.example/": "/", "//evil.example/": "/", "/\\evil.example": "/",
		"/\t/evil.example": "/", "javascript:alert(1)": "/",
	} {
		if got := OwnAddress(to); got != want {
			t.Errorf("%q leads to %q, want %q", to, got, want)
		}
	}
}

// postedForm returns a visit that submits form.
func postedForm(session cluster.Redacted, form url.Values) *Visit {
	r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return &Visit{Request: r, session: session}
}

func TestFormsOfOtherSessionsAreRefused(t *testing.T) {
	for key, good := range map[string]bool{formKey("mine"): true, formKey("another"): false, "": false} {
		if err := postedForm("mine", url.Values{"key": {key}}).CheckForm(); (err == nil) != good {
			t.Errorf("key %q: %v", key, err)
		}
	}
}
