//go:build acme

package router

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/big"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"paas/cluster"
	"paas/identity/identitytest"
	"paas/internal/issuance"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/internal/wait"
	"paas/router/certs"
	"paas/router/certs/certstest"
)

// pebble is an ACME server on loopback that validates for real: it asks the
// test's own DNS server, which says 127.0.0.1 to everything.
type pebble struct {
	acme  certs.ACMEConfig
	roots *x509.CertPool // what signed the certificates it issues
	log   *fixture.Log
}

// orders counts what was ordered; a request whose nonce is refused is no order.
func (p *pebble) orders() int { return strings.Count(p.log.String(), "Added order ") }

// pebbleBinary builds the server once. "go tool" would ignore GOFLAGS, and compile the standard library again.
var pebbleBinary = sync.OnceValues(func() (string, error) {
	path, err := filepath.Abs("../bin/pebble")
	if err != nil {
		return "", err
	}
	if out, err := exec.Command("go", "build", "-C", "testdata/pebble", "-o", path, "tool").CombinedOutput(); err != nil {
		return "", fmt.Errorf("build pebble: %w\n%s", err, out)
	}
	return path, nil
})

// startPebble runs an ACME server that validates at the given ports.
func startPebble(t *testing.T, httpPort, tlsPort int) *pebble {
	t.Helper()
	return startPebbleWith(t, httpPort, tlsPort, nil)
}

// startPebbleWith is startPebble with more settings.
func startPebbleWith(t *testing.T, httpPort, tlsPort int, more map[string]any) *pebble {
	t.Helper()
	return startPebbleRefusing(t, 10, httpPort, tlsPort, more)
}

// startPebbleRefusing refuses so many percent of the nonces, although they are good.
func startPebbleRefusing(t *testing.T, percent, httpPort, tlsPort int, more map[string]any) *pebble {
	t.Helper()
	bin, err := pebbleBinary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	addr, admin := ownAddress(), ownAddress()
	ca := selfSigned(t, dir, addr, admin)
	settings := map[string]any{
		"listenAddress": addr, "managementListenAddress": admin, "httpPort": httpPort, "tlsPort": tlsPort,
		"certificate": filepath.Join(dir, "cert.pem"), "privateKey": filepath.Join(dir, "key.pem"),
		"retryAfter": map[string]int{"authz": 1, "order": 1},
		"profiles":   map[string]any{"default": map[string]any{"description": "default", "validityPeriod": 7776000}},
	}
	maps.Copy(settings, more)
	b, _ := json.Marshal(map[string]any{"pebble": settings})
	fixture.WriteFile(t, filepath.Join(dir, "config.json"), b)
	p := &pebble{acme: certs.ACMEConfig{Directory: "https://" + addr + "/dir", Email: "ops@example.com", CA: ca, Cluster: "0123456789abcdef"}, log: &fixture.Log{}}
	cmd := exec.Command(bin, "-config", filepath.Join(dir, "config.json"), "-dnsserver", startDNS(t))
	cmd.Env = append(os.Environ(), "PEBBLE_VA_NOSLEEP=1", fmt.Sprintf("PEBBLE_WFE_NONCEREJECT=%d", percent))
	cmd.Stdout, cmd.Stderr = p.log, p.log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			t.Log(p.log)
		}
	})
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(ca))
	tr := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}
	t.Cleanup(tr.CloseIdleConnections)
	c := &http.Client{Transport: tr}
	await.True(t, "pebble's directory", func() bool {
		resp, err := c.Get(p.acme.Directory)
		return err == nil && resp.Body.Close() == nil
	})
	await.True(t, "pebble", func() bool {
		resp, err := c.Get("https://" + admin + "/roots/0")
		if err != nil {
			return false
		}
		defer resp.Body.Close()
		root, _ := io.ReadAll(resp.Body)
		p.roots = x509.NewCertPool()
		return p.roots.AppendCertsFromPEM(root)
	})
	return p
}

// selfSigned writes cert.pem and key.pem for some addresses and returns the certificate.
func selfSigned(t *testing.T, dir string, addresses ...string) string {
	t.Helper()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "pebble"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}
	for _, a := range addresses {
		template.IPAddresses = append(template.IPAddresses, netip.MustParseAddrPort(a).Addr().AsSlice())
	}
	cert, keyPEM := identitytest.SelfSigned(t, template)
	fixture.WriteFile(t, filepath.Join(dir, "cert.pem"), cert)
	if err := os.WriteFile(filepath.Join(dir, "key.pem"), keyPEM, 0o600); err != nil {
		t.Fatal(err)
	}
	return string(cert)
}

// startDNS answers 127.0.0.1 to every A question and nothing to others. Pebble
// asks over TCP.
func startDNS(t *testing.T) string {
	t.Helper()
	l := fixture.Listen(t)
	s := &dns.Server{Listener: l, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		m := new(dns.Msg).SetReply(q)
		if q.Question[0].Qtype == dns.TypeA {
			m.Answer = append(m.Answer, &dns.A{Hdr: dns.RR_Header{Name: q.Question[0].Name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.IPv4(127, 0, 0, 1)})
		}
		_ = w.WriteMsg(m)
	})}
	done := make(chan error, 1)
	go func() { done <- s.ActivateAndServe() }()
	t.Cleanup(func() { _ = s.Shutdown(); <-done })
	return l.Addr().String()
}

func portOf(a net.Addr) int { return a.(*net.TCPAddr).Port }

// issued waits until host is served with a certificate from the ACME server.
func (p *pebble) issued(t *testing.T, r *running, host string) *x509.Certificate {
	t.Helper()
	var leaf *x509.Certificate
	deadline := time.Now().Add(90 * time.Second)
	for leaf == nil {
		c, err := tls.Dial("tcp", r.HTTPSAddr().String(), &tls.Config{ServerName: host, RootCAs: p.roots})
		if err == nil {
			leaf = c.ConnectionState().PeerCertificates[0]
			_ = c.Close()
		} else if time.Now().After(deadline) {
			t.Fatalf("no certificate from ACME: %v", err)
		} else {
			<-time.After(50 * time.Millisecond)
		}
	}
	return leaf
}

func TestACMEChallenges(t *testing.T) {
	for _, kind := range []string{"http-01", "tls-alpn-01"} {
		t.Run(kind, func(t *testing.T) {
			const closed = 1 // nothing listens on it: that challenge fails
			httpPort, tlsPort := closed, closed
			r := start(t, certstest.NewStore(t), func(c *Config) {
				c.Visit = func(ctx context.Context, network, address string) (net.Conn, error) {
					port := tlsPort
					if strings.HasSuffix(address, ":80") {
						port = httpPort
					}
					return (&net.Dialer{}).DialContext(ctx, network, fmt.Sprintf("127.0.0.1:%d", port))
				}
			})
			httpPort, tlsPort = portOf(r.HTTPAddr()), closed
			if kind == "tls-alpn-01" {
				httpPort, tlsPort = closed, portOf(r.HTTPSAddr())
			}
			p := startPebble(t, httpPort, tlsPort)
			r.SetACME(p.acme)
			begin := time.Now()
			r.SetTable(tableOf(1, publicRoute("shop.example.com", backend(t, "a-1", say("x"))), routeTo("a.localhost")))
			leaf := p.issued(t, r, "shop.example.com")
			t.Logf("%s after %v", kind, time.Since(begin))
			if leaf.VerifyHostname("shop.example.com") != nil {
				t.Errorf("certificate is for %v", leaf.DNSNames)
			}
			if got := leafOf(t, r, "a.localhost").Issuer.CommonName; strings.Contains(got, "Pebble") {
				t.Errorf("private host has a certificate of %s", got)
			}
			for _, cert := range []*x509.Certificate{leaf, leafOf(t, r, "a.localhost")} {
				if key, ok := cert.PublicKey.(*ecdsa.PublicKey); !ok || key.Curve != elliptic.P256() {
					t.Errorf("the key for %v is not ECDSA P-256", cert.DNSNames)
				}
			}
			if _, err := tls.Dial("tcp", r.HTTPSAddr().String(), &tls.Config{ServerName: "other.example.com", InsecureSkipVerify: true}); err == nil {
				t.Error("a host outside the table was answered")
			}
			if got := strings.Count(p.log.String(), "other.example.com"); got != 0 {
				t.Error("a host outside the table was ordered")
			}
		})
	}
}

// TestAnyRouterAnswersAndOneOrders: two routers share a storage. The ACME server
// validates at one of them, whichever ordered.
func TestAnyRouterAnswersAndOneOrders(t *testing.T) {
	s := certstest.NewStore(t)
	dir := t.TempDir()
	a := start(t, s, func(c *Config) { c.Dir = dir })
	b := start(t, s, func(c *Config) { c.Node = "fedcba9876543210" })
	p := startPebble(t, portOf(b.HTTPAddr()), portOf(b.HTTPSAddr()))
	up := backend(t, "a-1", say("x"))
	table := tableOf(1, publicRoute("shop.example.com", up), publicRoute("blog.example.com", up))
	for _, r := range []*running{a, b} {
		r.SetACME(p.acme)
		r.SetTable(table)
	}
	for _, host := range []string{"shop.example.com", "blog.example.com"} {
		one, two := p.issued(t, a, host), p.issued(t, b, host)
		if one.SerialNumber.Cmp(two.SerialNumber) != 0 {
			t.Errorf("%s: the routers have different certificates", host)
		}
	}
	if got := p.orders(); got != 2 {
		t.Errorf("%d orders for two hosts, want 2", got)
	}

	// All servers and the ACME server are gone; the router restarts.
	before := p.issued(t, a, "shop.example.com")
	if err := a.stop(); err != nil {
		t.Fatal(err)
	}
	s.SetDown(true)
	again := start(t, s, func(c *Config) { c.Dir = dir }) // nobody tells it the ACME settings
	if after := p.issued(t, again, "shop.example.com"); after.SerialNumber.Cmp(before.SerialNumber) != 0 {
		t.Error("restart without servers served another certificate")
	}
}

func TestACMEReplacesTheEdgeCertificateWithoutAGap(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, publicRoute("shop.example.com", backend(t, "a-1", say("x")))))
	if got := leafOf(t, r, "shop.example.com"); got.VerifyHostname("shop.example.com") != nil {
		t.Fatal("no edge certificate")
	}
	p := startPebble(t, portOf(r.HTTPAddr()), portOf(r.HTTPSAddr()))
	r.SetACME(p.acme)
	stop := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			select {
			case <-stop:
				return
			case <-time.After(5 * time.Millisecond):
				leafOf(t, r, "shop.example.com") // fails the test if a handshake fails
			}
		}
	})
	p.issued(t, r, "shop.example.com")
	close(stop)
	wg.Wait()
}

// TestACMETakesOverWithoutTouchingConnections: a new public host is served at once with
// the edge CA's certificate. A connection opened then outlives the change to the public one.
func TestACMETakesOverWithoutTouchingConnections(t *testing.T) {
	connected := make(chan struct{})
	r := start(t, certstest.NewStore(t), func(c *Config) {
		c.Lookup = func(ctx context.Context, host string) ([]netip.Addr, error) {
			select { // the order waits for the early client
			case <-connected:
			case <-ctx.Done():
			}
			return certstest.LookupLoopback(ctx, host)
		}
	})
	p := startPebble(t, portOf(r.HTTPAddr()), portOf(r.HTTPSAddr()))
	r.SetACME(p.acme)
	begin := time.Now()
	r.SetTable(tableOf(1, publicRoute("shop.example.com", backend(t, "a-1", say("x")))))
	early := r.client1(t) // trusts the edge CA alone, and keeps its connection
	get(t, early, "https://shop.example.com/")
	close(connected)
	t.Logf("served after %v", time.Since(begin))
	p.issued(t, r, "shop.example.com")
	t.Logf("public certificate after %v", time.Since(begin))
	if _, body := get(t, early, "https://shop.example.com/"); body != "x" {
		t.Errorf("open connection answered %q", body)
	}
	if _, err := r.client1(t).Get("https://shop.example.com/"); err == nil {
		t.Error("a new connection still gets the edge CA's certificate")
	}
}

// TestACMEFailuresOfThreeRouters: the name resolves, and the validation fails. Together
// the routers ask once, and wait.
func TestACMEFailuresOfThreeRouters(t *testing.T) {
	s := certstest.NewStore(t)
	p := startPebble(t, 1, 1) // nothing listens there
	table := tableOf(1, publicRoute("shop.example.com", backend(t, "a-1", say("x"))))
	var routers []*running
	for _, node := range []cluster.NodeID{"0123456789abcdef", "1123456789abcdef", "2123456789abcdef"} {
		r := start(t, s, func(c *Config) { c.Node = node })
		r.SetACME(p.acme)
		r.SetTable(table)
		routers = append(routers, r)
	}
	key := issuance.HostKey(issuance.Authority(p.acme.Directory), "shop.example.com")
	var kept issuance.HostOrders
	await.True(t, "the failure to be kept", func() bool {
		b, _, err := s.LoadFile(t.Context(), key)
		return err == nil && json.Unmarshal(b, &kept) == nil && kept.Problem != ""
	})
	<-time.After(5 * time.Second) // the old pauses had six failures by then
	if got := p.orders(); got != 1 || len(kept.Failed) != 1 {
		t.Errorf("%d orders, %d failures kept; want 1 and 1", got, len(kept.Failed))
	}
	for _, r := range routers {
		get(t, r.client(t), "https://shop.example.com/")
	}
}

// TestACMEWaitsForTheName: nothing is ordered before the name resolves.
func TestACMEWaitsForTheName(t *testing.T) {
	s := certstest.NewStore(t)
	asked := make(chan struct{}, 1)
	r := start(t, s, func(c *Config) {
		c.Lookup = func(context.Context, string) ([]netip.Addr, error) {
			wait.Notify(asked)
			return nil, &net.DNSError{Err: "no such host", IsNotFound: true}
		}
	})
	p := startPebble(t, portOf(r.HTTPAddr()), portOf(r.HTTPSAddr()))
	table := tableOf(1, publicRoute("shop.example.com", backend(t, "a-1", say("x"))))
	r.SetACME(p.acme)
	r.SetTable(table)
	<-asked
	get(t, r.client(t), "https://shop.example.com/")
	if got := p.orders(); got != 0 {
		t.Errorf("%d orders for a name that does not resolve", got)
	}
	b := start(t, s, func(c *Config) { c.Node = "1123456789abcdef" }) // it resolves now
	q := startPebble(t, portOf(b.HTTPAddr()), portOf(b.HTTPSAddr()))
	b.SetACME(q.acme)
	b.SetTable(table)
	q.issued(t, b, "shop.example.com")
}

// TestACMEAccountsThatAreBound: the authority takes accounts only with the key of one
// that it knows already.
func TestACMEAccountsThatAreBound(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	const key = "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W"
	p := startPebbleWith(t, portOf(r.HTTPAddr()), portOf(r.HTTPSAddr()), map[string]any{"externalAccountBindingRequired": true, "externalAccountMACKeys": map[string]string{"kid-1": key}})
	bound := p.acme
	bound.KeyID, bound.MACKey = "kid-1", key
	r.SetACME(bound)
	r.SetTable(tableOf(1, publicRoute("shop.example.com", backend(t, "a-1", say("x")))))
	p.issued(t, r, "shop.example.com")
}

// TestACMELeavesUploadedCertificatesAlone: nothing is ordered for a host that one covers.
// Once it is removed, the host gets a public one; one that is uploaded later takes over at once.
func TestACMELeavesUploadedCertificatesAlone(t *testing.T) {
	s := certstest.NewStore(t)
	if err := s.StoreFile(t.Context(), "uploaded/00000000000a", uploadedPEM(t, "shop.example.com")); err != nil {
		t.Fatal(err)
	}
	r := start(t, s, nil)
	p := startPebble(t, portOf(r.HTTPAddr()), portOf(r.HTTPSAddr()))
	r.SetACME(p.acme)
	up := backend(t, "a-1", say("x"))
	ours := func() bool { return leafOf(t, r, "shop.example.com").SerialNumber.Int64() == 7 }
	r.SetTable(tableOf(1, covered(publicRoute("shop.example.com", up), "00000000000a"), publicRoute("blog.example.com", up)))
	p.issued(t, r, "blog.example.com") // by then the other would have been ordered, too
	if got := p.orders(); got != 1 || !ours() {
		t.Errorf("%d orders, want one, for the host without a certificate; the uploaded one is served: %t", got, ours())
	}
	r.SetTable(tableOf(2, publicRoute("shop.example.com", up), publicRoute("blog.example.com", up)))
	p.issued(t, r, "shop.example.com")
	r.SetTable(tableOf(3, covered(publicRoute("shop.example.com", up), "00000000000a"), publicRoute("blog.example.com", up)))
	if !ours() {
		t.Error("after it was uploaded again, the public one is served")
	}
	if got := p.orders(); got != 2 {
		t.Errorf("%d orders for two hosts, want 2", got)
	}
}

// TestACMEBehindSplitDNS: what the hosts' network says of a public name is not what the
// authority is told.
func TestACMEBehindSplitDNS(t *testing.T) {
	inside := backend(t, "a-2", http.NotFoundHandler())
	for name, c := range map[string]struct {
		lookup   func(context.Context, string) ([]netip.Addr, error)
		resolver string
	}{
		"a private address": {lookup: func(context.Context, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr("10.0.0.5")}, nil
		}},
		"another resolver": {resolver: startDNS(t)},
	} {
		t.Run(name, func(t *testing.T) {
			r := start(t, certstest.NewStore(t), func(config *Config) {
				config.Lookup = c.lookup
				config.Visit = func(ctx context.Context, network, _ string) (net.Conn, error) {
					return (&net.Dialer{}).DialContext(ctx, network, inside.Address)
				}
			})
			p := startPebble(t, portOf(r.HTTPAddr()), portOf(r.HTTPSAddr()))
			p.acme.Resolver = c.resolver
			r.SetACME(p.acme)
			r.SetTable(tableOf(1, publicRoute("shop.example.com", backend(t, "a-1", say("x")))))
			p.issued(t, r, "shop.example.com")
		})
	}
}
