package certs

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"testing"
	"time"

	"github.com/caddyserver/certmagic"

	"paas/identity"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

// storeCertificate writes a certificate of a CA named "planted" to m's disk. It is valid for 90 days from at.
func storeCertificate(t *testing.T, m *Manager, issuer, host string, at time.Time) {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	ca, err := identity.NewAuthority("planted", at)
	must(err)
	keyPEM := []byte(ca.KeyPEM().Reveal())
	key, err := identity.ParseKey(keyPEM)
	must(err)
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{host}}, key)
	must(err)
	chain, err := ca.SignHosts(csr, func(string) bool { return true }, at)
	must(err)
	must(m.local.Store(t.Context(), certmagic.StorageKeys.SiteCert(issuer, host), chain))
	must(m.local.Store(t.Context(), certmagic.StorageKeys.SitePrivateKey(issuer, host), keyPEM))
	must(m.local.Store(t.Context(), certmagic.StorageKeys.SiteMeta(issuer, host), []byte(`{"sans":["`+host+`"]}`)))
}

// servesPlanted reports whether a handshake gets the certificate of storeCertificate.
func servesPlanted(t *testing.T, m *Manager, host string) bool {
	t.Helper()
	near, far := net.Pipe()
	defer near.Close()
	go func() {
		defer far.Close()
		_ = tls.Server(far, &tls.Config{GetCertificate: m.GetCertificate}).HandshakeContext(t.Context())
	}()
	client := tls.Client(near, &tls.Config{ServerName: host, InsecureSkipVerify: true})
	if err := client.HandshakeContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	return client.ConnectionState().PeerCertificates[0].Issuer.CommonName == "planted"
}

func TestValidPublicCertificateOutlastsTheACMESettings(t *testing.T) {
	const valid, expired = "valid.example.com", "expired.example.com"
	m, serve := startManager(t, certstest.NewStore(t), ACMEConfig{})
	storeCertificate(t, m, "former-ca", valid, time.Now())
	storeCertificate(t, m, "former-ca", expired, time.Now().AddDate(0, 0, -91))
	serve(valid, expired)
	await.True(t, "the edge CA's certificate", func() bool { return m.cached(valid, kindEdge) != nil })
	silent, _ := m.config.Addrs()
	for kind, acme := range []ACMEConfig{{}, {Directory: "https://" + silent.String()}, {}} {
		m.SetACME(acme)
		await.True(t, "the new settings", func() bool {
			m.mu.Lock()
			defer m.mu.Unlock()
			return m.hosts[valid].kind == certKind(kind%2)
		})
		if !servesPlanted(t, m, valid) || servesPlanted(t, m, expired) {
			t.Errorf("with %+v, the valid certificate is replaced or the expired one is served", acme)
		}
	}
}

func TestEdgeCertificateThatIsNotValidYetIsReplacedOnce(t *testing.T) {
	const host = "a.localhost"
	s := certstest.NewStore(t)
	m, serve := startManager(t, s, ACMEConfig{})
	storeCertificate(t, m, edgeIssuerKey, host, time.Now().AddDate(0, 0, 70))
	serve(host)
	if !servesPlanted(t, m, host) {
		t.Fatal("the stored certificate was not loaded")
	}
	err := errors.Join(m.reissueAll(t.Context()), m.reissueAll(t.Context()))
	if err != nil || servesPlanted(t, m, host) || s.Signatures() != 1 {
		t.Errorf("%d signatures, %v", s.Signatures(), err)
	}
}
