package router

import (
	"crypto/x509"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/identity/identitytest"
	"paas/internal/issuance"
	"paas/internal/testutil/await"
	"paas/router/certs"
	"paas/router/certs/certstest"
)

// keepPublic puts a public certificate with this serial number where routers keep theirs. It has
// lived for 88 days and ends in two.
func keepPublic(t *testing.T, s *certstest.Store, directory, host string, serial int64) {
	t.Helper()
	const day = 24 * time.Hour
	template := &x509.Certificate{SerialNumber: big.NewInt(serial), DNSNames: []string{host},
		NotBefore: time.Now().Add(-88 * day), NotAfter: time.Now().Add(2 * day)}
	certPEM, keyPEM := identitytest.SelfSigned(t, template)
	name := issuance.CertificateKey(issuance.Authority(directory), host)
	for ext, text := range map[string][]byte{
		".crt":  certPEM,
		".key":  keyPEM,
		".json": fmt.Appendf(nil, `{"sans":[%q]}`, host),
	} {
		if err := s.StoreFile(t.Context(), strings.TrimSuffix(name, ".crt")+ext, text); err != nil {
			t.Fatal(err)
		}
	}
}

// TestOldCertificatesServeWhileTheCAIsDown: it has been for a month, and the certificates
// end in two days. All routers restart one after the other, the last time without any server.
func TestOldCertificatesServeWhileTheCAIsDown(t *testing.T) {
	const directory = "https://127.0.0.1:1/dir" // nothing listens there
	s, up := certstest.NewStore(t), backend(t, "a-1", say("x"))
	var routes []cluster.Route
	for i := range 8 {
		host := fmt.Sprintf("n%02d.example.com", i)
		keepPublic(t, s, directory, host, int64(1000+i))
		routes = append(routes, publicRoute(host, up))
	}
	dirs := []string{certstest.TempDir(t), certstest.TempDir(t), certstest.TempDir(t)}
	begin := func(i int) *running {
		return start(t, s, func(c *Config) {
			c.Dir, c.Node, c.ACME = dirs[i], cluster.NodeID(fmt.Sprintf("%d123456789abcdef",
				i)), certs.ACMEConfig{Directory: directory, Email: "ops@example.com"}
		})
	}
	old := func(r *running) bool {
		return !slices.ContainsFunc(routes, func(rt cluster.Route) bool {
			var i int64
			_, _ = fmt.Sscanf(string(rt.Host), "n%d.", &i)
			return leafOf(t, r, string(rt.Host)).SerialNumber.Int64() != 1000+i // fails the test if the handshake fails
		})
	}
	routers := make([]*running, len(dirs))
	for i := range routers {
		routers[i] = begin(i)
		routers[i].SetTable(tableOf(1, routes...))
		await.True(t, "the certificates", func() bool { return old(routers[i]) })
	}
	for _, reachable := range []bool{true, false} {
		s.SetDown(!reachable)
		for i, r := range routers {
			if err := r.stop(); err != nil {
				t.Fatal(err)
			}
			routers[i] = begin(i)
			if !old(routers[i]) {
				t.Errorf("router %d serves another certificate after its restart; servers can be reached: %t", i, reachable)
			}
		}
	}
	found := 0
	for _, reading := range routers[0].Readings() { // the alert is based on these
		if slices.Contains(reading.Names, metric.CertificateExpiry) {
			found++
		}
	}
	if found != len(routes) {
		t.Errorf("the ends of %d certificates are measured, want %d", found, len(routes))
	}
}
