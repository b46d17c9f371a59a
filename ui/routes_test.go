package ui

import (
	"log/slog"
	"net/http/httptest"
	"testing"
)

// A form's action URL stays in the browser's history if the response was a page, so it must redirect to a page.
func TestFormURLsRedirectToPages(t *testing.T) {
	d, err := New(Config{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]string{
		"/alerts/check": "/alerts", "/alerts/test": "/alerts", "/alerts/targets": "/alerts",
		"/alerts/rules/memory/silence": "/alerts/rules/memory",
		"/apps/shop/config/check":      "/apps/shop/config", "/apps/shop/config/more": "/apps/shop/config",
		"/apps/shop/deploys/d-5/cancel": "/apps/shop/deploys/d-5",
		"/drains/logs/test":             "/drains", "/people/maria@example.com": "/people", "/account/codes/recovery": "/account",
		"/login/code": "/login", "/enter": "/", "/logout": "/",
		"/drains": "/login?to=%2Fdrains", "/nowhere": "/login?to=%2Fnowhere", // pages and unknown URLs require a login first
	} {
		w := httptest.NewRecorder()
		d.ServeHTTP(w, httptest.NewRequest("GET", address, nil))
		if got := w.Header().Get("Location"); w.Code != 303 || got != want {
			t.Errorf("%s: status %d, to %q; want %q", address, w.Code, got, want)
		}
	}
}
