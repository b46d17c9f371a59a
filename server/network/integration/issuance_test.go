package integration

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/issuance"
	"paas/server/servertest"
)

// The status goes through a missing DNS record, a refusal by the CA and a rate limit to an issued certificate.
func TestDomainsReportPendingCertificates(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		const directory = "https://acme-v02.api.letsencrypt.org/directory"
		h.ACME = mesh.ACMESettings{Directory: directory, Email: "ops@example.com"}
		h.Prober = issuance.Prober{
			Lookup: func(_ context.Context, host string) ([]netip.Addr, error) {
				if host == "new.example.com" {
					return nil, &net.DNSError{Err: "no such host", IsNotFound: true}
				}
				return []netip.Addr{netip.MustParseAddr("203.0.113.5")}, nil
			},
			Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("connection refused") },
		}
		h.Restart()
		if _, err := h.Client.AddDomain(t.Context(), "blog", api.AddDomain{Host: "new.example.com"}); err != nil {
			t.Fatal(err)
		}
		domain := func() api.DomainInfo {
			list, err := h.Client.Domains(t.Context(), "blog")
			if err != nil || len(list) != 2 {
				t.Fatalf("Domains = %+v, %v", list, err)
			}
			if list[0].Pending {
				t.Errorf("%s waits for a public certificate", list[0].Host)
			}
			return list[1]
		}
		if d := domain(); !d.Pending ||
			!strings.Contains(d.Missing, "new.example.com does not resolve yet: set an A") || !d.NextTry.IsZero() {
			t.Errorf("without a record: %+v", d)
		}
		s := h.Session()
		keep := func(key string, value any) {
			b, err := json.Marshal(value)
			if err == nil {
				err = s.StoreFile(t.Context(), key, b)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		authority, now := issuance.Authority(directory), time.Now().UTC().Truncate(time.Second)
		week := issuance.DomainOrders{}
		for range 50 {
			week = week.Begin(issuance.LimitsOf(directory), now)
		}
		keep(issuance.DomainKey(authority, "example.com"), week)
		if d := domain(); !strings.Contains(d.Missing, "50 new certificates for example.com per 7 days") ||
			!d.NextTry.Equal(now.Add(7*24*time.Hour/50)) {
			t.Errorf("without room in the week: %+v", d)
		}
		keep(issuance.HostKey(authority, "new.example.com"),
			issuance.HostOrders{Until: now.Add(time.Hour), Problem: "the CA responded: CAA forbids it"})
		if d := domain(); !strings.Contains(d.Missing, "CAA forbids it") || !d.NextTry.Equal(now.Add(time.Hour)) {
			t.Errorf("after a refusal: %+v", d)
		}
		key := issuance.CertificateKey(authority, "new.example.com")
		leaf := &pem.Block{Type: "CERTIFICATE", Bytes: h.Server.Node().ServerConfig().Certificates[0].Leaf.Raw}
		if err := s.StoreFile(t.Context(), key, pem.EncodeToMemory(leaf)); err != nil {
			t.Fatal(err)
		}
		d := domain()
		if d.Pending || d.Missing != "" || d.TLS != "acme" || d.Issuer == "" ||
			d.LastError != "the CA responded: CAA forbids it" {
			t.Errorf("with a certificate: %+v", d)
		}
		if left := d.Expires.Sub(now); left < time.Hour || d.NextTry.Before(now.Add(left/2)) {
			t.Errorf("it ends at %v, and is renewed at %v", d.Expires, d.NextTry)
		}
		selected := now.Add(10 * 24 * time.Hour)
		keep(strings.TrimSuffix(key, ".crt")+".json",
			map[string]any{"issuer_data": map[string]any{"renewal_info": map[string]any{"_selectedTime": selected}}})
		if d := domain(); !d.NextTry.Equal(selected) {
			t.Errorf("renewed at %v, want the time of the authority's window: %v", d.NextTry, selected)
		}
	})
}

// Only routers know the certificates of the internal CA, so the server connects to one.
func TestDomainsShowWhatTheRouterServes(t *testing.T) {
	t.Parallel()
	h := servertest.NewHost(t)
	h.CreateApp("blog")
	router := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(router.Close)
	h.Prober.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if !strings.HasSuffix(address, ":8443") {
			return nil, errors.New("connection refused")
		}
		return (&net.Dialer{}).DialContext(ctx, network, router.Listener.Addr().String())
	}
	h.Restart()
	var list []api.DomainInfo
	h.Await("the router answers within glanceTime", func() bool {
		var err error
		if list, err = h.Client.Domains(t.Context(), "blog"); err != nil || len(list) != 1 {
			t.Fatalf("Domains = %+v, %v", list, err)
		}
		return list[0].Issuer != ""
	})
	if d := list[0]; d.Issuer != "Acme Co" || !d.Expires.Equal(router.Certificate().NotAfter) || d.NextTry.IsZero() || d.DNS != "" {
		t.Errorf("%+v, want the certificate that the router shows", d)
	}
}

// The record is reported even if no public certificate is pending for the name.
func TestDomainsReportMissingDNSRecords(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		h.Prober.Lookup = func(_ context.Context, host string) ([]netip.Addr, error) {
			switch host {
			case "new.example.com":
				return nil, &net.DNSError{Err: "no such host", IsNotFound: true}
			case "mute.example.com":
				return nil, errors.New("timeout")
			}
			return []netip.Addr{netip.MustParseAddr("203.0.113.5")}, nil
		}
		h.Restart()
		const record = "an A or AAAA record to the public address of this cluster's routers (paas cannot detect that address)"
		for host, want := range map[cluster.Hostname]string{
			"new.example.com":    "has no DNS record: create " + record,
			"mute.example.com":   "may not point to this cluster, because the DNS lookup failed: it needs " + record,
			"walled.example.com": "", // NAT may be in between
		} {
			if _, err := h.Client.AddDomain(t.Context(), "blog", api.AddDomain{Host: host}); err != nil {
				t.Fatal(err)
			}
			list, err := h.Client.Domains(t.Context(), "blog")
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range list {
				if d.Host == host && d.Astray() != want {
					t.Errorf("%s %s; want %q", host, d.Astray(), want)
				}
			}
		}
	})
}
