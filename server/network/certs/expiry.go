package certs

import (
	"crypto/x509"
	"encoding/pem"
	"maps"
	"path"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/identity"
)

// expiryCache caches the validity periods of public certificates, so that each encrypted file in the routers' storage
// is decrypted only once.
type expiryCache struct {
	sealer *identity.Sealer
	known  map[string]expiry // by key in the certificate storage
}

type expiry struct {
	written      time.Time // modification time of the file, to detect renewals
	since, until time.Time
}

// samples returns the expiry metrics of the current domains. It skips certificates of removed domains, which stay in
// storage but are not renewed.
func (c *expiryCache) samples(st *cluster.State) []metric.SampleSet {
	uploaded, last := st.Coverage(), map[cluster.Hostname]expiry{}
	for f := range st.Files("certificates/") {
		name, ok := strings.CutSuffix(path.Base(f.Key), ".crt")
		host := cluster.Hostname(name)
		if !ok || st.AnyDomainOn(host) == nil || uploaded.Of(host) != nil {
			continue
		}
		if x := c.get(f); x.until.After(last[host].until) { // several CAs may have issued certificates
			last[host] = x
		}
	}
	maps.DeleteFunc(c.known, func(key string, _ expiry) bool {
		_, there := st.File(key)
		return !there
	})
	var all []metric.SampleSet
	for d := range st.Domains() {
		if x := last[d.Host]; !x.until.IsZero() {
			all = append(all, metric.CertificateSamples(d.Host, x.since, x.until))
			delete(last, d.Host) // its paths share the certificate
		}
	}
	return all
}

// get returns the validity period of the certificate in f. The period is zero if f holds no certificate.
func (c *expiryCache) get(f *cluster.File) expiry {
	if x, ok := c.known[f.Key]; ok && x.written.Equal(f.ModifiedAt) {
		return x
	}
	x := expiry{written: f.ModifiedAt}
	if text, err := c.sealer.Open(f.Value, filePurpose(f.Key)); err == nil {
		if block, _ := pem.Decode(text); block != nil {
			if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
				x.since, x.until = cert.NotBefore, cert.NotAfter
			}
		}
	}
	c.known[f.Key] = x
	return x
}
