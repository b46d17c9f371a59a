package certs

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/cluster/routeset"
	"paas/identity"
	"paas/internal/issuance"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestPublicDomainsWithoutAPublicCertificateAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		set := func(name, text string) {
			controltest.Propose(t, p, command.ChangeSettings{By: control.Platform(), Values: map[string]cluster.SettingValue{name: {Text: text}}})
		}
		set("domain", "apps.example.com")
		routes := routeset.FromTable(&cluster.RouteTable{Routes: []cluster.Route{
			{Host: "a.apps.example.com", App: "a"}, {Host: "b.apps.example.com", App: "b"}, {Host: "www.example.com", App: "a"},
			{Host: "a.internal", App: "a"}, {Host: "uploaded.example.com", App: "a", Certificate: "1"},
			{Host: "undeployed.example.com", App: "c", Idle: true}}})
		m := New(p, Config{Routes: func(*cluster.State) *routeset.Set { return &routes }})
		reports := func(want ...string) {
			t.Helper()
			var got []string
			for _, s := range m.Part().Metrics(p.Store.State()) {
				got = append(got, s.Labels[1])
			}
			if !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
		}
		reports("*.apps.example.com", "www.example.com")
		ca, err := identity.NewAuthority("any", time.Now())
		if err == nil {
			err = m.RouterCalls().StoreFile(t.Context(), issuance.CertificateKey("ca", "www.example.com"), []byte(ca.CertificatePEM()))
		}
		if err != nil {
			t.Fatal(err)
		}
		reports("*.apps.example.com")
		set("trust-proxy", "cloudflare")
		reports()
	})
}
