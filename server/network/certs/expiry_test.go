package certs

import (
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/identity"
	"paas/identity/identitytest"
	"paas/server/control/controltest"
)

// Expiry times come from the routers' certificate storage.
func TestExpiryOfPublicCertificates(t *testing.T) {
	t.Parallel()
	p := controltest.New(t)
	authority := identitytest.Authority(t, "test")
	sealer, d := p.Sealer, p.Store.State().Draft(100)
	put := func(key, text string) {
		t.Helper()
		sealed, err := sealer.Seal([]byte(text), filePurpose(key))
		if err != nil {
			t.Fatal(err)
		}
		d.PutFile(cluster.File{Key: key, Value: sealed, ModifiedAt: time.Unix(int64(len(text)), 0)})
	}
	for _, host := range []cluster.Hostname{"shop.example.com", "new.example.com"} {
		d.PutDomain(cluster.Domain{Host: host, App: "shop"})
	}
	put("certificates/ca/shop.example.com/shop.example.com.crt", authority.CertificatePEM())
	put("certificates/ca/shop.example.com/shop.example.com.key", "a key")
	put("certificates/ca/gone.example.com/gone.example.com.crt", authority.CertificatePEM())
	put("certificates/ca/new.example.com/new.example.com.crt", "nothing yet")
	e := &expiryCache{sealer: sealer, known: map[string]expiry{}}
	for range 2 { // the second pass uses the cache
		got := e.samples(d.State())
		if len(got) != 1 || got[0].Labels[1] != "shop.example.com" || got[0].Names[0] != metric.CertificateExpiry ||
			got[0].Values[0] < float64(time.Now().Add(identity.NodeLife).Unix()) {
			t.Errorf("%+v, want the one host that has a certificate", got)
		}
	}
}
