//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/internal/testutil/signintest"
)

func TestSignInProtectsAnApp(t *testing.T) {
	t.Parallel()
	h, provider := newHost(t), signintest.NewProvider(t)
	dir := h.repo("probe")
	h.must(dir, "apps", "create", "wiki")
	h.must(dir, "traffic", "set", "--sign-in", "--except", "/env")
	h.push(dir)
	h.must(dir, "users", "provider", "set", provider.URL, "--name", "Example", "--client-id", signintest.ClientID,
		"--client-secret", signintest.ClientSecret, "--group", "devs=visitor@wiki")
	_, port, _ := strings.Cut(h.httpAddr, ":")
	dashboard, page := "http://localhost:"+port, "http://wiki.localhost:"+port+"/headers?a=b"
	b := newTab(t, chromedp.Flag("ignore-certificate-errors", true))
	open := func(url, text string) {
		t.Helper()
		b.do(20*time.Second, chromedp.Navigate(url))
		b.shows(text, 10*time.Second)
	}
	signOut := func() {
		t.Helper()
		open(dashboard+"/account", "Signed in as")
		b.choose("Sign out")
		b.shows("Email or user name", 10*time.Second)
		open(page, "Email or user name")
	}
	open(strings.TrimSpace(h.must(h.home, "users", "invite", "ann", "--role", "visitor")), "Choose a password")
	b.fill("new", annsPassword)
	b.choose("Save")
	b.shows("version", 10*time.Second) // the only site that she may open
	open(dashboard, "You are signed in")

	signOut()
	b.fill("user", "ann")
	b.fill("password", annsPassword)
	b.choose("Sign in")
	b.shows("X-Forwarded-User: ann", 10*time.Second)
	b.script(`location.search === "?a=b" && !document.body.innerText.includes("paas_sign_in")`)
	open("https://wiki.localhost"+h.httpsAddr[strings.LastIndex(h.httpsAddr, ":"):]+"/headers", "X-Forwarded-User: ann")

	h.confirmsCustomDomain(b, dir)

	b.addPasskey(dashboard)
	signOut()
	b.choose("Use your passkey")
	b.shows("X-Forwarded-User: ann", 10*time.Second)

	signOut()
	b.choose("Sign in with Example")
	b.shows("X-Forwarded-User: maria@example.com", 10*time.Second)

	h.signal(syscall.SIGTERM)
	h.start()
	b.script(`(fetch("/headers").then(r => { window.admitted = r.ok }), window.admitted === true)`)
	h.must(dir, "access", "remove", "maria@example.com")
	b.script(`(fetch("/headers").then(r => { window.refused = r.status === 401 }), window.refused === true)`)
	open(page, "You have no access to wiki")
}

// confirmsCustomDomain requires that ann, who is signed in to the dashboard, reaches a custom domain only by confirming it.
func (h *host) confirmsCustomDomain(b *tab, dir string) {
	const domain = "www.handbook.localhost"
	h.must(dir, "domains", "add", domain)
	h.await("the domain", 30*time.Second, func() string { return ask(h.client, "https://"+domain+"/env", "") })
	page := "https://" + domain + h.httpsAddr[strings.LastIndex(h.httpsAddr, ":"):] + "/headers?a=b&c=%2F"
	for _, choice := range [][2]string{{"Cancel", "You are signed in"}, {"Continue", "X-Forwarded-User: ann"}} {
		b.do(20*time.Second, chromedp.Navigate(page))
		b.shows("Sign in to "+domain+"?", 10*time.Second)
		b.shows("only if you know "+domain+" as an address of wiki", 10*time.Second)
		b.choose(choice[0])
		b.shows(choice[1], 10*time.Second)
	}
	b.script(fmt.Sprintf("location.href === %q", page))
	b.do(20*time.Second, chromedp.Navigate(page+"&again"))
	b.shows("X-Forwarded-User: ann", 10*time.Second)
}
