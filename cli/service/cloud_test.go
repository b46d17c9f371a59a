package service

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func newMachineBehindNAT(t *testing.T) *machine {
	m := newMachine(t)
	m.SourceAddress = func(string) (netip.Addr, error) { return netip.MustParseAddr("10.0.0.5"), nil }
	return m
}

func TestPrivateAddressBecomesTheDomainOnlyWithAWarning(t *testing.T) {
	m := newMachineBehindNAT(t)
	m.refuses(Request{Set: []Flag{{"acme-email", "ops@example.com"}}}, "10.0.0.5 is a private address")
	m.install(Request{})
	if !strings.Contains(m.notes.String(), "10-0-0-5.sslip.io works only within its network") {
		t.Errorf("notes: %s", &m.notes)
	}
}

func TestCertificateNamesThePublicAddress(t *testing.T) {
	m := newMachineBehindNAT(t)
	m.install(withDomain)
	moved := Request{PublicName: "203.0.113.7", PublicGiven: true}
	m.install(moved)
	if got := m.get(SettingsPath); !strings.Contains(got, "--tls-san=203.0.113.7 --tls-san=apps.example.com") {
		t.Errorf("settings: %s", got)
	}
	if steps := m.install(moved); len(steps) > 0 {
		t.Errorf("the same address again: %v", steps)
	}
}

func TestAptIsRepeatedWhileItIsLocked(t *testing.T) {
	for held, succeeds := range map[time.Duration]bool{4 * time.Minute: true, time.Hour: false} {
		synctest.Test(t, func(t *testing.T) {
			m, began := newMachine(t), time.Now()
			m.Run = func(context.Context, ...string) (string, error) {
				if time.Since(began) < held {
					return "", errors.New("E: Could not get lock /var/lib/apt/lists/lock. It is held by process 812 (apt-get)")
				}
				return "", nil
			}
			err := m.installWithApt(t.Context(), []string{"git"})
			if (err == nil) != succeeds || strings.Count(m.notes.String(), "wait up to") != 1 {
				t.Errorf("locked for %s: %v, after: %s", held, err, &m.notes)
			}
		})
	}
}

func TestALostAddressIsNamedUnlessTheHostIsBehindNAT(t *testing.T) {
	for now, want := range map[string]bool{"203.0.113.77": true, "10.0.0.5": false} {
		m := newMachine(t)
		m.install(withDomain)
		m.HasAddress = func(netip.Addr) bool { return false }
		m.SourceAddress = func(string) (netip.Addr, error) { return netip.MustParseAddr(now), nil }
		if steps := m.install(Request{}); len(steps) > 0 || strings.Contains(m.notes.String(), "--advertise "+now) != want {
			t.Errorf("%s: steps %v, notes:\n%s", now, steps, &m.notes)
		}
	}
}
