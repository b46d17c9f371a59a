package control_test

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"

	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestLinksUseAnAddressThatUsersCanReach(t *testing.T) {
	const public, private, domain = "203.0.113.10:7443", "10.0.0.5:7443", "apps.example.com"
	for _, c := range []struct {
		address, names, settings string
		dashboard, login         string
		pinned                   bool
	}{
		{public, "", "", public, public, true},
		{public, "", "acme-email=ops@example.com", domain, public, true},
		{public, "", "trust-proxy=127.0.0.1", public, public, true},
		{private, "203.0.113.10", "domain=site.example.com acme-email=ops@example.com", public, public, true},
		{private, "", "acme-email=ops@example.com", domain, domain, false},
		{private, "203.0.113.10", "", domain, public, true},
		{private, "203.0.113.10", "domain=apps.test acme-email=ops@example.com", public, public, true},
		{private, "", "trust-proxy=127.0.0.1", domain, domain, false},
		{private, "", "public-url=https://paas.example.com", "paas.example.com", "paas.example.com:7443", true},
		{private, "", "public-url=https://" + public + " acme-email=ops@example.com", public, public, true},
		{"100.64.0.7:7443", "", "", domain, "100.64.0.7:7443", true},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := controltest.NewWith(t, control.Config{Address: c.address, Names: strings.Fields(c.names)})
			values := map[string]cluster.SettingValue{"domain": {Text: domain}}
			for pair := range strings.FieldsSeq(c.settings) {
				name, text, _ := strings.Cut(pair, "=")
				values[name] = cluster.SettingValue{Text: text}
			}
			controltest.Propose(t, p, command.ChangeSettings{By: control.Platform(), Values: values})
			go p.WatchDomain(t.Context(), func(_ context.Context, host string) ([]netip.Addr, error) {
				if host == "site.example.com" { // only its subdomains point to the cluster
					return []netip.Addr{netip.MustParseAddr("198.51.100.1")}, nil
				}
				return []netip.Addr{netip.MustParseAddr("203.0.113.10")}, nil
			})
			synctest.Wait()
			login, pinned := p.LoginURL()
			if p.DashboardURL() != "https://"+c.dashboard || login != "https://"+c.login || pinned != c.pinned {
				t.Errorf("%+v: dashboard %s, login %s, pinned %t", c, p.DashboardURL(), login, pinned)
			}
		})
	}
}
