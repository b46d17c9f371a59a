//go:build e2e

package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"paas/internal/testutil/await"
)

// Each action opens a dialog, and calls the API only after the confirmation.
func TestActionsAskFirst(t *testing.T) {
	s := newSite(t, 1, 4, 8)
	for _, c := range []struct{ page, link, asks, call, then string }{
		{"/tokens", "/revoke", "Revoke ci?", "RevokeToken 000000000001", "Tokens"},
		{"/nodes/ams-1", "/drain", "No other node can run replicas", "UpdateNode ams-1 draining", "ams-1"},
		{"/apps/shop/volumes", "/detach", "/data in web", "DetachVolume shop uploads", "Attach a volume"},
	} {
		called := func() bool {
			return slices.ContainsFunc(s.Calls(), func(call string) bool { return strings.HasPrefix(call, c.call) })
		}
		s.open(c.page, "light", 1280)
		do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#live .st.ok")), chromedp.Click(chromedp.CSS(`main a[href$="`+c.link+`"]`)),
			chromedp.WaitReady(chromedp.CSS("dialog[open] form.confirm")))
		if text := evaluate[string](s, `document.querySelector("dialog[open]").innerText`); !strings.Contains(text, c.asks) || called() {
			t.Errorf("%s: called %t, and the dialog says:\n%s", c.link, called(), text)
		}
		do(t, s.tab, chromedp.Click(chromedp.CSS("dialog[open] button.btn")),
			chromedp.WaitReady(fmt.Sprintf(`//body[not(.//form[@class="confirm"])]//main[contains(., %q)]`, c.then)))
		if !called() {
			t.Errorf("no call %q in %q", c.call, s.Calls())
		}
	}
}

func TestADetachedVolumeCanBeAttached(t *testing.T) {
	s := newSite(t, 1, 4, 8)
	s.open("/apps/shop/volumes", "light", 1280)
	do(t, s.tab, chromedp.SendKeys(chromedp.CSS(`[action$="/attach"] [name=path]`), "/old"),
		chromedp.Click(chromedp.CSS(`[action$="/attach"] button`)))
	await.True(t, "the call", func() bool { return slices.Contains(s.Calls(), "AttachVolume shop archive /old") })
}

func TestThePaletteFindsSynonyms(t *testing.T) {
	s := newSite(t, 1, 4, 8)
	s.open("/apps/shop", "light", 1280)
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#live .st.ok")), chromedp.Click(chromedp.CSS(`[data-open=palette]`)),
		chromedp.WaitReady(chromedp.CSS("#found a")))
	for word, want := range map[string]string{"env": "/apps/shop/config", "rollback": "/apps/shop/deploys",
		"restart blog": "/apps/blog/restart", "help": "/manual", "varaibles": "/apps/shop/config", "chekout": "/apps/checkout",
		"ssl": "/apps/shop/domains", "token": "/tokens", "postgres": "/apps/shop/databases", "create": "/new", "restart": "/apps/shop/restart"} {
		got := evaluate[string](s, fmt.Sprintf(`(f => {
			f.value = %q
			f.dispatchEvent(new Event("input", {bubbles: true}))
			return document.querySelector("#found a.on")?.pathname ?? ""
		})(document.querySelector("#palette input"))`, word))
		if got != want {
			t.Errorf("%s leads to %q, want %s", word, got, want)
		}
	}
}

func TestTheAppSwitcherKeepsThePage(t *testing.T) {
	s := newSite(t, 1, 12, 12)
	s.open("/apps/shop/runs", "light", 1280)
	do(t, s.tab, chromedp.WaitReady(chromedp.CSS("#live .st.ok")), chromedp.Click(chromedp.CSS(".switch")),
		chromedp.WaitReady(chromedp.CSS(`#found [href="/apps/db"]`)), // a database has no such page
		chromedp.KeyEvent("blog\r"), chromedp.WaitReady(chromedp.CSS(`#tabs [aria-current][href="/apps/blog/runs"]`)),
		chromedp.Click(chromedp.CSS(`#tabs [href$="/jobs"]`)), chromedp.Click(chromedp.CSS(`#manual[href="/manual/jobs"]`)),
		chromedp.WaitReady(chromedp.CSS(".prose h1")))
}
