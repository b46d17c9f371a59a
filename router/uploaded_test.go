package router

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io/fs"
	"math/big"
	"net/http"
	"testing"
	"time"

	"paas/cluster"
	"paas/identity/identitytest"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/router/certs"
	"paas/router/certs/certstest"
)

// uploadedPEM is a certificate with its key, as servers offer it.
func uploadedPEM(t *testing.T, names ...string) []byte {
	t.Helper()
	template := &x509.Certificate{SerialNumber: big.NewInt(7), DNSNames: names, NotBefore: time.Now().Add(-time.Hour),
		NotAfter: time.Now().Add(time.Hour)}
	certPEM, keyPEM := identitytest.SelfSigned(t, template)
	return append(certPEM, keyPEM...)
}

func covered(rt cluster.Route, id cluster.CertificateID) cluster.Route {
	rt.Certificate = id
	return rt
}

// TestUploadedCertificatesAreServed: also for the names of a wildcard, where exact hosts go
// first, after a restart without servers, and not any more once they are removed.
// TestACertificateThatNothingRenewsIsServedUntilTheNextOne is there: its host gets one from the authority meanwhile.
func TestACertificateThatNothingRenewsIsServedUntilTheNextOne(t *testing.T) {
	authority := fixture.Listen(t)
	defer authority.Close()
	s := certstest.NewStore(t)
	if err := s.StoreFile(t.Context(), "uploaded/00000000000a", uploadedPEM(t, "*.shop.example.com")); err != nil {
		t.Fatal(err)
	}
	r := start(t, s, func(c *Config) { c.ACME = certs.ACMEConfig{Directory: "https://" + authority.Addr().String() + "/dir"} })
	rt := covered(publicRoute("eu.shop.example.com", backend(t, "a-1", say("x"))), "00000000000a")
	rt.Ends = true
	r.SetTable(tableOf(1, rt))
	c, err := authority.Accept()
	if err != nil {
		t.Fatal(err)
	}
	_ = c.Close()
	if got := leafOf(t, r, "eu.shop.example.com"); got.SerialNumber.Int64() != 7 {
		t.Errorf("it is served a certificate of %v", got.Issuer)
	}
}

func TestUploadedCertificatesAreServed(t *testing.T) {
	s := certstest.NewStore(t)
	if err := s.StoreFile(t.Context(), "uploaded/00000000000a", uploadedPEM(t, "*.shop.example.com")); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	in := func(c *Config) { c.Dir = dir }
	r := start(t, s, in)
	all, eu := backend(t, "a-1", say("all")), backend(t, "a-2", say("eu"))
	r.SetTable(tableOf(1, covered(publicRoute("*.shop.example.com", all), "00000000000a"),
		covered(publicRoute("eu.shop.example.com", eu), "00000000000a")))
	serves := func(r *running) {
		t.Helper()
		for host, want := range map[string]string{"fr.shop.example.com": "all", "eu.shop.example.com": "eu"} {
			if got := leafOf(t, r, host); got.SerialNumber.Int64() != 7 {
				t.Errorf("%s: certificate of %v", host, got.Issuer)
			}
			c := r.client(t)
			c.Transport.(*http.Transport).TLSClientConfig.InsecureSkipVerify = true // the certificate was looked at above
			if status, body := get(t, c, "https://"+host+"/"); body != want {
				t.Errorf("%s: %d %q, want %q", host, status, body, want)
			}
		}
		for _, host := range []string{"shop.example.com", "a.b.shop.example.com"} {
			if _, err := tls.Dial("tcp", r.HTTPSAddr().String(), r.tls(host)); err == nil {
				t.Errorf("%s was answered", host)
			}
		}
	}
	serves(r)
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	s.SetDown(true)
	r = start(t, s, in)
	serves(r)
	s.SetDown(false)
	r.SetTable(tableOf(2, publicRoute("eu.shop.example.com", eu)))
	await.True(t, "the edge CA's certificate", func() bool { return leafOf(t, r, "eu.shop.example.com").SerialNumber.Int64() != 7 })
	await.True(t, "the key to be deleted", func() bool {
		_, err := r.dir.Stat("certificates/uploaded/00000000000a")
		return errors.Is(err, fs.ErrNotExist)
	})
}
