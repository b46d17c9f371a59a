package routing

import (
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

func TestDomainsShowIssuerAndLastError(t *testing.T) {
	now := time.Now()
	d := api.DomainInfo{Domain: cluster.Domain{Host: "shop.example.com"}, TLS: "acme", Issuer: "Let's Encrypt R11",
		LastError: "CAA forbids it", NextTry: now.Add(-time.Minute)}
	if got := certificateText(d).Piped; got != "public (ACME) by Let's Encrypt R11" {
		t.Error(got)
	}
	if got := lastError(d, now); got != "shop.example.com: the last order failed: CAA forbids it; retrying now" {
		t.Error(got)
	}
	d.NextTry = now.Add(48 * time.Hour)
	if got := lastError(d, now); got != "shop.example.com: the last order failed: CAA forbids it; retrying at "+
		d.NextTry.Format("2006-01-02 15:04") {
		t.Error(got)
	}
	d.Pending = true
	if got := certificateText(d).Piped; got != "the cluster's own authority until the public one is there" {
		t.Error(got)
	}
}

func TestNewDomainsReportTheirDNS(t *testing.T) {
	for want, d := range map[string]api.DomainInfo{
		"DNS          it has no DNS record: create an A record to 192.0.2.10": {DNS: api.DNSNowhere,
			Record: "an A record to 192.0.2.10"},
		"DNS          it does not point to this cluster but to 198.51.100.7: create an A record to 192.0.2.10": {DNS: api.DNSElsewhere,
			Address: "198.51.100.7", Record: "an A record to 192.0.2.10"},
		"DNS          it points to this cluster":                         {DNS: api.DNSHere},
		"DNS          create this record: shop.example.com A 192.0.2.10": {}, // the servers have not looked
	} {
		d.Host = "shop.example.com"
		if got := afterAdd(&d, "https://192.0.2.10:7443")[0]; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
