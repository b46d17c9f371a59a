package ui

import (
	"context"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"paas/api"
	"paas/api/apitest"
	"paas/ui/account"
)

type customDomain struct{ apitest.Fake }

func (*customDomain) CreateVisit(_ context.Context, in api.CreateVisit) (*api.Visit, error) {
	if in.Confirmed != "blog.test" {
		return &api.Visit{Confirm: "blog.test"}, nil
	}
	return &api.Visit{URL: in.URL}, nil
}

func TestAVisitToACustomDomainNeedsAConfirmation(t *testing.T) {
	fake := &customDomain{}
	fake.Data = &apitest.Data{}
	site := siteFor(t, apitest.Services(fake), account.Register)
	send := func(method, target, form, refresh string) string {
		t.Helper()
		w, r := httptest.NewRecorder(), httptest.NewRequest(method, html.UnescapeString(target), strings.NewReader(form))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.AddCookie(&http.Cookie{Name: site.CookieName(r), Value: "session"})
		site.ServeHTTP(w, r)
		if w.Header().Get("Refresh") != refresh {
			t.Errorf("%s %s: status %d, %v", method, form, w.Code, w.Header())
		}
		return w.Body.String()
	}
	page := send("GET", "/visit?app=blog&url=https://blog.test/&browser=1&host=blog.test", "", "")
	form := regexp.MustCompile(`(?s)<h1>Sign in to blog.test\?.*action="(.*?)".*name="key" value="(.*?)".*name="host" value="blog.test"`).FindStringSubmatch(page)
	if form == nil {
		t.Fatalf("the page has no confirmation: %s", page)
	}
	send("POST", form[1], "host=blog.test", "")
	send("POST", form[1], "host=blog.test&key="+form[2], "0; url=https://blog.test/")
}
