package certs

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/caddyserver/certmagic"
)

// repair renews and loads a certificate that does not match its key. All routers together order at most one.
func repair(ctx context.Context, cfg *certmagic.Config, host string) error {
	lock := "repair_cert_" + host
	if err := cfg.Storage.Lock(ctx, lock); err != nil {
		return fmt.Errorf("%w: %w", errStorage, err)
	}
	defer func() { _ = cfg.Storage.Unlock(context.WithoutCancel(ctx), lock) }() // the lock also expires

	// The attempt without force waits for a router that is storing the pair right now.
	for _, force := range []bool{false, true} {
		if _, err := cfg.CacheManagedCertificate(ctx, host); !isKeyMismatch(err) {
			return err
		}
		if err := cfg.RenewCertSync(ctx, host, force); err != nil {
			return err
		}
	}
	_, err := cfg.CacheManagedCertificate(ctx, host)
	return err
}

// isKeyMismatch reports whether a certificate was loaded with the key of another. An interrupted renewal leaves such a
// pair, because certmagic stores the key first. Package tls has no error value for it.
func isKeyMismatch(err error) bool {
	return err != nil && strings.Contains(err.Error(), "does not match public key")
}

// keepRepairing calls repairDue as often as certmagic renews, until ctx ends.
func (c *Manager) keepRepairing(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(certmagic.DefaultRenewCheckInterval):
		case <-c.repairs:
		}
		c.repairDue(ctx)
	}
}

// repairDue repairs the stored pairs of the public certificates that are due. certmagic may undo a failed renewal in part,
// and leave the new certificate with the old key. It would then neither renew that certificate nor load it.
func (c *Manager) repairDue(ctx context.Context) {
	c.mu.Lock()
	hosts := maps.Clone(c.hosts)
	c.mu.Unlock()
	for host, h := range hosts {
		if h.kind != kindACME {
			continue
		}
		if err := c.repairIfDue(ctx, host, h); err != nil && ctx.Err() == nil {
			c.log.Warn("certificate that does not match its key was not replaced; will retry", "host", host, "err", err)
		}
	}
}

func (c *Manager) repairIfDue(ctx context.Context, host string, h *hostCert) error {
	cache, cfg := c.caches[kindACME], h.signers.public
	due := slices.DeleteFunc(cache.AllMatchingCertificates(host), func(cert certmagic.Certificate) bool {
		return !slices.Contains(cert.Names, host) || !cert.NeedsRenewal(cfg)
	})
	if len(due) == 0 || !storesMismatch(ctx, cfg, host) {
		return nil
	}
	if err := checkIssuers(ctx, cfg.Issuers, host); err != nil { // before anything is locked
		return err
	}
	if err := repair(ctx, cfg, host); err != nil {
		return err
	}
	stored, err := cfg.CacheManagedCertificate(ctx, host)
	if err != nil {
		return err
	}
	for _, old := range due {
		if old.Hash() != stored.Hash() {
			cache.Remove([]string{old.Hash()})
		}
	}
	c.activate(host, h)
	return nil
}

// storesMismatch reports whether the storage has a certificate for host with the key of another.
func storesMismatch(ctx context.Context, cfg *certmagic.Config, host string) bool {
	return slices.ContainsFunc(cfg.Issuers, func(i certmagic.Issuer) bool {
		chain, _ := cfg.Storage.Load(ctx, certmagic.StorageKeys.SiteCert(i.IssuerKey(), host)) // a missing file is no mismatch
		key, _ := cfg.Storage.Load(ctx, certmagic.StorageKeys.SitePrivateKey(i.IssuerKey(), host))
		_, err := tls.X509KeyPair(chain, key)
		return isKeyMismatch(err)
	})
}
