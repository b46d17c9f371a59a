//go:build acme

package integration

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/heldport"
	"paas/server/servertest"
)

// startPebble runs an ACME server on loopback that validates DNS-01 challenges at dnsServer. It rejects some nonces.
func startPebble(t *testing.T, dnsServer string) (mesh.ACMESettings, *fixture.Log) {
	t.Helper()
	bin := filepath.Join(t.TempDir(), "pebble")
	fixture.Run(t, exec.Command("go", "build", "-C", "../../../router/testdata/pebble", "-o", bin, "tool"))
	known := httptest.NewTLSServer(http.NotFoundHandler()) // it has a certificate for loopback
	defer known.Close()
	pair, dir := known.TLS.Certificates[0], t.TempDir()
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	address := heldport.Address(t)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]})
	settings, _ := json.Marshal(map[string]any{"pebble": map[string]any{"listenAddress": address, "managementListenAddress": "",
		"certificate": filepath.Join(dir, "cert.pem"), "privateKey": filepath.Join(dir, "key.pem"), "httpPort": 1, "tlsPort": 1,
		"retryAfter": map[string]int{"authz": 1, "order": 1},
		"profiles":   map[string]any{"default": map[string]any{"description": "default", "validityPeriod": 7776000}}}})
	for name, text := range map[string][]byte{"cert.pem": ca,
		"key.pem": pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), "config.json": settings} {
		fixture.WriteFile(t, filepath.Join(dir, name), text)
	}
	said := &fixture.Log{}
	cmd := exec.Command(bin, "-config", filepath.Join(dir, "config.json"), "-dnsserver", dnsServer)
	cmd.Env = append(os.Environ(), "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=20")
	cmd.Stdout, cmd.Stderr = said, said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("pebble said:\n%s", said)
		}
	})
	for deadline := time.Now().Add(servertest.LongEnough); ; {
		if c, err := net.Dial("tcp", address); err == nil {
			_ = c.Close()
			break
		} else if time.Now().After(deadline) {
			t.Fatalf("pebble does not listen: %v", err)
		}
		<-time.After(20 * time.Millisecond)
	}
	return mesh.ACMESettings{Directory: "https://" + address + "/dir", Email: "ops@example.com", CA: string(ca), Resolver: dnsServer}, said
}

// One order yields one certificate, which routers serve for all apps.
func TestACMEWildcardByDNS(t *testing.T) {
	z := startZone(t)
	acme, said := startPebble(t, z.address)
	h := newPublicHost(t, acme)
	h.CreateApp("blog")
	h.CreateApp("shop")
	if _, err := h.Client.SetDNSAccount(t.Context(),
		api.SetDNSAccount{Provider: cluster.DNSUpdates, KeyID: "paas", Server: z.address, Secret: tsigSecret}); err != nil {
		t.Fatal(err)
	}
	var a *api.DNSAccountInfo
	h.Await("the certificate", func() (ok bool) {
		var err error
		a, err = h.Client.DNSAccount(t.Context())
		return err == nil && a.Certificate != ""
	})
	if a.LastError != "" || !a.NextTry.Before(a.Expires) || a.NextTry.Before(a.CreatedAt.AddDate(0, 0, 50)) {
		t.Errorf("after the order: %+v", a)
	}
	for _, rt := range h.Server.Store.State().Routes().Routes {
		if app := rt.App != ""; app != (rt.Certificate == a.Certificate) {
			t.Errorf("%s is served with %q, want %s for apps alone", rt.Host, rt.Certificate, a.Certificate)
		}
	}
	list, err := h.Client.Domains(t.Context(), "shop")
	if err != nil || len(list) != 1 || list[0].TLS != "acme" || !strings.Contains(list[0].Issuer, "Pebble") ||
		list[0].Pending || !list[0].Expires.Equal(a.Expires) {
		t.Errorf("Domains = %+v, %v", list, err)
	}
	if orders := strings.Count(said.String(), "Added order "); orders != 1 {
		t.Errorf("%d orders, want one", orders)
	}
	h.Await("no record stays in the zone", func() bool { records, _ := z.counts(); return records == 0 })
}
