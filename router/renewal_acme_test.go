//go:build acme

package router

import (
	"slices"
	"strings"
	"testing"

	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

// Each test that calls RenewDue has its own host, because certmagic keeps one renewal queue per name for the whole process.

// TestACMERenewsACertificateBeforeItExpires starts certmagic's maintenance itself, which otherwise runs every 10 minutes.
func TestACMERenewsACertificateBeforeItExpires(t *testing.T) {
	const host, lifeSeconds = "shop.example.com", 600 // within its renewal window from the start
	s := certstest.NewStore(t)
	a, b := start(t, s, nil), start(t, s, func(c *Config) { c.Node = "fedcba9876543210" })
	p := startPebbleRefusing(t, 0, portOf(b.HTTPAddr()), portOf(b.HTTPSAddr()), map[string]any{
		"profiles": map[string]any{"default": map[string]any{"description": "short", "validityPeriod": lifeSeconds}}})
	table := tableOf(1, publicRoute(host, backend(t, "a-1", say("x"))))
	for _, r := range []*running{a, b} {
		r.SetACME(p.acme)
		r.SetTable(table)
	}
	for _, r := range []*running{a, b} {
		old := p.issued(t, r, host)
		if err := r.certs.RenewDue(t.Context()); err != nil {
			t.Fatal(err)
		}
		await.True(t, "the renewed certificate", func() bool { return !leafOf(t, r, host).Equal(old) }) // no handshake may fail
		if fresh := p.issued(t, r, host); fresh.Equal(old) || fresh.NotAfter.Before(old.NotAfter) {
			t.Errorf("the certificate was valid until %v, and is until %v", old.NotAfter, fresh.NotAfter)
		}
	}
}

// Another e-mail address means another account, and a CA lets only the account that ordered a certificate replace it.
func TestACMERenewsACertificateOfAnotherAccount(t *testing.T) {
	const host, lifeSeconds = "moved.example.com", 600
	s := certstest.NewStore(t)
	a, b := start(t, s, nil), start(t, s, func(c *Config) { c.Node = "fedcba9876543210" })
	p := startPebbleRefusing(t, 0, portOf(a.HTTPAddr()), portOf(a.HTTPSAddr()), map[string]any{
		"profiles": map[string]any{"default": map[string]any{"description": "short", "validityPeriod": lifeSeconds}}})
	table := tableOf(1, publicRoute(host, backend(t, "a-1", say("x"))))
	a.SetACME(p.acme)
	a.SetTable(table)
	p.issued(t, a, host)

	changed := p.acme
	changed.Email = "successor@example.com"
	b.SetACME(changed)
	b.SetTable(table)
	old := p.issued(t, b, host)
	if err := b.certs.RenewDue(t.Context()); err != nil {
		t.Fatal(err)
	}
	await.True(t, "the renewed certificate", func() bool { return !leafOf(t, b, host).Equal(old) })
}

func TestACMECompletesAnInterruptedRenewal(t *testing.T) {
	t.Run("due", func(t *testing.T) { testInterruptedRenewal(t, 600) })
	t.Run("no longer due", func(t *testing.T) { testInterruptedRenewal(t, 90*24*3600) })
}

func testInterruptedRenewal(t *testing.T, lifeSeconds int) {
	const host = "shop.example.com"
	s := certstest.NewStore(t)
	a, b := start(t, s, nil), start(t, s, func(c *Config) { c.Node = "fedcba9876543210" })
	c := start(t, s, func(c *Config) { c.Node = "00112233aabbccdd" })
	p := startPebbleRefusing(t, 0, portOf(a.HTTPAddr()), portOf(a.HTTPSAddr()), map[string]any{
		"profiles": map[string]any{"default": map[string]any{"description": "short", "validityPeriod": lifeSeconds}}})
	table := tableOf(1, publicRoute(host, backend(t, "a-1", say("x"))))
	a.SetACME(p.acme)
	a.SetTable(table)
	old := p.issued(t, a, host)

	// A renewal has stored its key, but not its certificate.
	replaceKey(t, s, host)

	orders := p.orders()
	for _, r := range []*running{b, c} {
		r.SetACME(p.acme)
		r.SetTable(table)
	}
	if fresh := p.issued(t, b, host); fresh.Equal(old) || !fresh.Equal(p.issued(t, c, host)) {
		t.Errorf("the routers do not share a renewed certificate after %d orders", p.orders()-orders)
	}
}

// If a write fails, certmagic restores the previous files. It may reach the servers only for the key.
func TestACMERepairsARenewalThatWasUndoneInPart(t *testing.T) {
	const host = "undone.example.com"
	s := certstest.NewStore(t)
	a, b := start(t, s, nil), start(t, s, func(c *Config) { c.Node = "fedcba9876543210" })
	c := start(t, s, func(c *Config) { c.Node = "00112233aabbccdd" })
	p := startPebbleRefusing(t, 0, portOf(a.HTTPAddr()), portOf(a.HTTPSAddr()), map[string]any{"profiles": map[string]any{
		"short": map[string]any{"description": "due at once", "validityPeriod": 600},
		"long":  map[string]any{"description": "not due", "validityPeriod": 90 * 24 * 3600}}})
	short, long := p.acme, p.acme
	short.Profile, long.Profile = "short", "long"
	table := tableOf(1, publicRoute(host, backend(t, "a-1", say("x"))))
	a.SetACME(short)
	a.SetTable(table)
	old := p.issued(t, a, host)

	for _, r := range []*running{b, c} {
		r.SetACME(long)
		r.SetTable(table)
		p.issued(t, r, host)
	}
	renew := func(r *running) {
		t.Helper()
		if err := r.certs.RenewDue(t.Context()); err != nil {
			t.Fatal(err)
		}
		await.True(t, "the next certificate", func() bool { return !leafOf(t, r, host).Equal(old) })
	}
	renew(b)
	replaceKey(t, s, host)
	orders := p.orders()
	renew(c)
	if fresh := p.issued(t, c, host); fresh.Equal(p.issued(t, b, host)) || p.orders() != orders+1 {
		t.Errorf("the repair took %d orders, and its certificate has the serial number %v", p.orders()-orders, fresh.SerialNumber)
	}
}

// replaceKey stores a private key that does not match the certificate of host.
func replaceKey(t *testing.T, s *certstest.Store, host string) {
	t.Helper()
	keys, err := s.ListFiles(t.Context(), "certificates")
	i := slices.IndexFunc(keys, func(key string) bool { return strings.HasSuffix(key, host+".key") })
	if err != nil || i < 0 {
		t.Fatalf("no private key in %v: %v", keys, err)
	}
	if err := s.StoreFile(t.Context(), keys[i], certstest.PrivateKey(t)); err != nil {
		t.Fatal(err)
	}
}
