//go:build e2e

package e2e

import (
	"encoding/base32"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/webauthn"
	"github.com/chromedp/chromedp"

	"paas/identity"
)

const annsPassword = "correct horse battery"

// script runs in the page until it returns true: pages change while they are being read.
func (b *tab) script(text string) {
	b.t.Helper()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for began := time.Now(); ; <-tick.C {
		done, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](text))
		if err == nil && done {
			return
		}
		if time.Since(began) > 10*time.Second*patience {
			b.t.Fatalf("%s: %v", text, err)
		}
	}
}

// fill types into the field with a name.
func (b *tab) fill(name, text string) {
	b.t.Helper()
	b.script(fmt.Sprintf(`(f => f ? (f.value = %q, true) : false)(document.querySelector("main input[name=%s]:not([type=hidden], .vh)"))`, text, name))
}

// choose clicks the button or link with a text.
func (b *tab) choose(text string) {
	b.t.Helper()
	b.script(fmt.Sprintf(`(e => e ? (e.click(), true) : false)([...document.querySelectorAll("main button, main a")].find(e => e.textContent === %q))`, text))
}

// read returns the text of an element.
func (b *tab) read(selector string) string {
	b.t.Helper()
	text, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](`document.querySelector("`+selector+`").textContent`))
	if err != nil {
		b.t.Fatal(err)
	}
	return strings.TrimSpace(text)
}

// again signs ann out, and in again up to the second factor.
func (b *tab) again() {
	b.t.Helper()
	b.choose("Sign out")
	b.shows("Email or user name", 10*time.Second)
	b.fill("user", "ann")
	b.fill("password", annsPassword)
	b.choose("Sign in")
	b.shows("Two-factor authentication", 10*time.Second)
}

// addPasskey adds a virtual authenticator to the browser, and registers ann's first passkey.
func (b *tab) addPasskey(origin string) {
	b.t.Helper()
	_, err := chromedp.Call(b.ctx, webauthn.Enable, webauthn.EnableParams{})
	if err == nil {
		_, err = chromedp.Call(b.ctx, webauthn.AddVirtualAuthenticator,
			webauthn.AddVirtualAuthenticatorParams{Options: &webauthn.VirtualAuthenticatorOptions{
				Protocol: "ctap2", Transport: "internal", HasResidentKey: true, HasUserVerification: true,
				IsUserVerified: true, AutomaticPresenceSimulation: true}})
	}
	if err != nil {
		b.t.Fatal(err)
	}
	b.do(20*time.Second, chromedp.Navigate(origin+"/account"))
	b.fill("name", "laptop")
	b.fill("password", annsPassword)
	b.choose("Add a passkey")
	b.shows("Remove", 10*time.Second)
}

// signedIn appears on every page except the login pages. The first page after a login depends on whether the previous
// page noticed that its session had ended.
const signedIn = "Overview"

// TestSecondFactorAndPasskeys takes ann from her invitation through logins with a TOTP code, a recovery code, and twice
// a passkey.
func TestSecondFactorAndPasskeys(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	_, port, _ := strings.Cut(h.httpAddr, ":")
	origin := "http://localhost:" + port
	b := newTab(t)
	b.do(20*time.Second, chromedp.Navigate(strings.TrimSpace(h.must(h.home, "users", "invite", "ann", "--role", "viewer"))))
	b.shows("Choose a password", 10*time.Second)
	b.fill("new", annsPassword)
	b.choose("Save")
	b.shows("Two-factor authentication", 10*time.Second)
	b.choose("Turn on")
	b.shows("Set up your authenticator app", 10*time.Second)
	key, err := base32.StdEncoding.DecodeString(b.read("#secret"))
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now().Unix() / 30
	b.fill("code", identity.TOTPKey(key).Code(now-9))
	b.choose("Turn on")
	b.shows("the code is wrong", 10*time.Second)
	b.fill("code", identity.TOTPKey(key).Code(now))
	b.choose("Turn on")
	b.shows("Save your recovery codes", 10*time.Second)
	recovery := strings.Fields(b.read("#codes"))
	b.choose("Done")
	b.shows("10 recovery codes are left", 10*time.Second)

	b.again()
	b.fill("code", identity.TOTPKey(key).Code(now+1)) // each works once
	b.choose("Sign in")
	b.shows(signedIn, 10*time.Second)
	b.do(20*time.Second, chromedp.Navigate(origin+"/account"))
	b.again()
	b.fill("code", recovery[0])
	b.choose("Sign in")
	b.shows(signedIn, 10*time.Second)

	b.addPasskey(origin)
	b.choose("Sign out")
	b.shows("or with a password", 10*time.Second)
	b.choose("Use your passkey") // without a name
	b.shows(signedIn, 10*time.Second)
	b.do(20*time.Second, chromedp.Navigate(origin+"/account"))
	b.again()
	b.choose("Use your passkey") // in place of a code
	b.shows(signedIn, 10*time.Second)
	if list := h.must(h.home, "users"); !strings.Contains(list, "password and codes, 1 passkey") {
		t.Errorf("paas users does not tell of the second factor:\n%s", list)
	}
}
