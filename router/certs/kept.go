package certs

import (
	"context"
	"crypto/tls"
	"path"
	"sync"
	"time"

	"github.com/caddyserver/certmagic"

	"paas/cluster"
)

// keepPublic finds a valid public certificate for host on disk, from whichever CA. It is served in place of the edge
// CA's until it expires, so that no change of the ACME settings causes a certificate error.
func (c *Manager) keepPublic(ctx context.Context, host string, h startedCert) {
	if cluster.Hostname(host).Private() {
		return
	}
	for _, dir := range h.issuers() {
		issuer := path.Base(dir)
		if issuer == edgeIssuerKey {
			continue
		}
		chain, _ := c.local.Load(ctx, certmagic.StorageKeys.SiteCert(issuer, host)) // a missing file makes no pair
		key, _ := c.local.Load(ctx, certmagic.StorageKeys.SitePrivateKey(issuer, host))
		cert, err := tls.X509KeyPair(chain, key)
		if best := h.kept.Load(); err == nil && (best == nil || cert.Leaf.NotAfter.After(best.Leaf.NotAfter)) {
			h.kept.Store(&cert)
		}
	}
	if h.keptPublic() != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		h.release()
	}
}

// keptPublic returns the certificate that keepPublic found, unless it has expired.
func (h *hostCert) keptPublic() *tls.Certificate {
	if cert := h.kept.Load(); cert != nil && time.Now().Before(cert.Leaf.NotAfter) {
		return cert
	}
	return nil
}

// storedIssuers returns a function that lists the CAs' directories on disk, once.
func (c *Manager) storedIssuers(ctx context.Context) func() []string {
	return sync.OnceValue(func() []string {
		dirs, _ := c.local.List(ctx, "certificates", false) // a new router has none
		return dirs
	})
}
