package router

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"paas/internal/issuance"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/router/certs"
	"paas/router/certs/certstest"
)

func TestCertificateIsReadyBeforeTheFirstRequest(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", say("x")))))
	begin := time.Now()
	await.True(t, "the certificate", func() bool { return r.store.Signatures() == 1 })
	t.Logf("certificate ready after %v", time.Since(begin))
	r.store.SetDown(true)
	get(t, r.client(t), "https://a.localhost/")
}

func TestHandshakesWaitForOneCertificate(t *testing.T) {
	t.Parallel()
	s := certstest.NewStore(t)
	s.SetDown(true)
	r := start(t, s, nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", say("x")))))
	var wg sync.WaitGroup
	for range 20 {
		c := r.client(t)
		wg.Go(func() {
			resp, err := c.Get("https://a.localhost/")
			if err != nil {
				t.Error(err)
				return
			}
			_ = readAll(t, resp)
		})
	}
	await.True(t, "a handshake to begin", func() bool { return r.Table().Index == 1 })
	s.SetDown(false)
	wg.Wait()
	if got := s.Signatures(); got != 1 {
		t.Errorf("%d certificates signed, want 1", got)
	}
}

func TestHandshakeWithoutCertificateEndsInTime(t *testing.T) {
	t.Parallel()
	s := certstest.NewStore(t)
	s.SetDown(true)
	r := start(t, s, func(c *Config) { c.Limits.Handshake = 300 * time.Millisecond })
	r.SetTable(tableOf(1, routeTo("a.localhost")))
	if _, err := tls.Dial("tcp", r.HTTPSAddr().String(), r.tls("a.localhost")); err == nil {
		t.Error("handshake succeeded without a certificate")
	}
}

func TestHandshakesOutsideTheTableAreRefused(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", say("x")))))
	for _, name := range []string{"b.localhost", "localhost", "", "x.a.localhost"} {
		cfg := &tls.Config{ServerName: name, InsecureSkipVerify: true} // only the server's answer matters
		_, err := tls.Dial("tcp", r.HTTPSAddr().String(), cfg)
		if err == nil || !strings.Contains(err.Error(), "unrecognized name") {
			t.Errorf("server name %q: %v, want unrecognized name", name, err)
		}
	}
	cfg := r.tls("a.localhost")
	cfg.MaxVersion = tls.VersionTLS11
	cfg.MinVersion = tls.VersionTLS10
	if _, err := tls.Dial("tcp", r.HTTPSAddr().String(), cfg); err == nil {
		t.Error("TLS 1.1 was accepted")
	}
	cfg.MinVersion, cfg.MaxVersion = 0, tls.VersionTLS12
	c, err := tls.Dial("tcp", r.HTTPSAddr().String(), cfg)
	if err != nil {
		t.Fatalf("TLS 1.2: %v", err)
	}
	_ = c.Close()
	if got := r.store.Signatures(); got != 1 {
		t.Errorf("%d certificates signed, want 1: only for hosts of the table", got)
	}
}

func TestHostThatLeftIsRefused(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	up := backend(t, "a-1", say("x"))
	r.SetTable(tableOf(1, routeTo("a.localhost", up), routeTo("b.localhost", up)))
	c := r.client(t)
	get(t, c, "https://a.localhost/")
	get(t, c, "https://b.localhost/")
	r.SetTable(tableOf(2, routeTo("b.localhost", up)))
	if status, body := get(t, c, "https://a.localhost/"); status != 404 || !strings.Contains(body, "H-no-host") {
		t.Errorf("open connection: %d %q, want 404", status, body)
	}
	if _, err := tls.Dial("tcp", r.HTTPSAddr().String(), r.tls("a.localhost")); err == nil {
		t.Error("new handshake succeeded")
	}
	r.SetTable(tableOf(3, routeTo("a.localhost", up)))
	get(t, r.client(t), "https://a.localhost/")
}

func TestKeysOnDiskAreTheRoutersAlone(t *testing.T) {
	dir := t.TempDir()
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Dir = dir })
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", say("x")))))
	get(t, r.client(t), "https://a.localhost/")
	if err := r.stop(); err != nil { // files come and go while it saves its table
		t.Fatal(err)
	}
	keys := 0
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		info, _ := e.Info()
		want := os.FileMode(0o600)
		if e.IsDir() {
			want = 0o700
		}
		if path != dir && info.Mode().Perm() != want {
			t.Errorf("%s has mode %v, want %v", path, info.Mode().Perm(), want)
		}
		if strings.HasSuffix(path, ".key") {
			keys++
		}
		return err
	})
	if keys != 1 {
		t.Errorf("%d keys on disk, want 1", keys)
	}
}

func TestFailingIssuerDropsNoWorkingCertificate(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	public := routeTo("shop.example.com", backend(t, "a-1", say("x")))
	public.Internal = false
	r.SetTable(tableOf(1, public))
	get(t, r.client(t), "https://shop.example.com/")
	l := fixture.Listen(t) // an ACME server that never responds
	defer l.Close()
	r.SetACME(certs.ACMEConfig{Directory: "https://" + l.Addr().String() + "/dir", Email: "ops@example.com"})
	c, err := l.Accept() // the order was tried
	if err != nil {
		t.Fatal(err)
	}
	_ = c.Close()
	get(t, r.client(t), "https://shop.example.com/")
}

// TestPublicHostIsServedWhileItsCertificateIsOrdered: the ACME server takes a
// connection and never answers, as one does that is overloaded.
func TestPublicHostIsServedWhileItsCertificateIsOrdered(t *testing.T) {
	l := fixture.Listen(t)
	defer l.Close()
	r := start(t, certstest.NewStore(t), func(c *Config) {
		c.ACME = certs.ACMEConfig{Directory: "https://" + l.Addr().String() + "/dir", Email: "ops@example.com"}
	})
	begin := time.Now()
	r.SetTable(tableOf(1, publicRoute("shop.example.com", backend(t, "a-1", say("x")))))
	if _, body := get(t, r.client(t), "https://shop.example.com/"); body != "x" {
		t.Errorf("the app answered %q", body)
	}
	t.Logf("answered after %v", time.Since(begin))
	c, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	_ = c.Close()
	if names := leafOf(t, r, "shop.example.com").DNSNames; len(names) != 1 || names[0] != "shop.example.com" {
		t.Errorf("certificate is for %v", names)
	}
}

// leafOf returns the certificate that a handshake for host gets.
func leafOf(t testing.TB, r *running, host string) *x509.Certificate {
	t.Helper()
	c, err := tls.Dial("tcp", r.HTTPSAddr().String(), &tls.Config{ServerName: host, InsecureSkipVerify: true}) // inspected by the caller
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	return c.ConnectionState().PeerCertificates[0]
}

func TestTwoRoutersWithOneName(t *testing.T) {
	s := certstest.NewStore(t)
	table := tableOf(1, routeTo("a.localhost", backend(t, "a-1", say("x"))))
	for range 2 {
		r := start(t, s, nil)
		r.SetTable(table)
		if leaf := leafOf(t, r, "a.localhost"); leaf.VerifyHostname("a.localhost") != nil {
			t.Errorf("certificate is for %v", leaf.DNSNames)
		}
	}
}

// TestRoutersKnowEachOther: a question that came through a host's name is answered by any
// router of the cluster, over HTTP and HTTPS.
func TestRoutersKnowEachOther(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetACME(certs.ACMEConfig{Cluster: "0123456789abcdef"})
	r.SetTable(tableOf(1, publicRoute("shop.example.com", backend(t, "a-1", say("the app")))))
	leafOf(t, r, "shop.example.com") // its certificate is there
	public := func(context.Context, string) ([]netip.Addr, error) {
		return []netip.Addr{netip.MustParseAddr("203.0.113.1")}, nil
	}
	for _, closed := range []string{"", "80"} {
		asker := issuance.Prober{Cluster: "0123456789abcdef", Lookup: public, Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			if _, port, _ := net.SplitHostPort(address); port == closed {
				return certstest.DialRefused(ctx, network, address)
			}
			return r.dialer()(ctx, network, address)
		}}
		if got := asker.Probe(t.Context(), "shop.example.com"); got.Verdict != issuance.Here || got.HTTPS != (closed == "80") {
			t.Errorf("without port %q: %+v, want here", closed, got)
		}
		asker.Cluster = "fedcba9876543210"
		if got := asker.Probe(t.Context(), "shop.example.com"); got.Verdict != issuance.Elsewhere {
			t.Errorf("another cluster asks: %+v, want elsewhere", got)
		}
	}
}
