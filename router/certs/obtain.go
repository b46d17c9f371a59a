package certs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/caddyserver/certmagic"

	"paas/internal/wait"
)

// provide loads host's certificate into memory: from disk, which needs no server, or else from the storage or the
// issuer. It retries until ctx ends.
func (c *Manager) provide(ctx context.Context, host string, started startedCert, slots [2]chan struct{}) {
	h := started.hostCert
	cfg := h.signers.config(h.kind)
	if h.kind == kindEdge {
		c.keepPublic(ctx, host, started)
	}
	if cert, err := cfg.CacheManagedCertificate(diskOnly(ctx), host); err == nil {
		c.activate(host, h)
		if cert.NeedsRenewal(cfg) {
			_ = c.caches[h.kind].RenewManagedCertificates(ctx) // never an error: it only queues
		}
		return
	}
	if h.kind == kindACME {
		c.keepPublic(ctx, host, started)
		if _, err := cfg.CacheManagedCertificate(ctx, host); err == nil { // another router ordered it
			c.activate(host, h)
			return
		}
		var interim sync.WaitGroup
		defer interim.Wait()
		ictx, cancel := context.WithCancel(ctx)
		defer cancel()
		interim.Go(func() { c.obtainInterim(ictx, host, h, slots[kindEdge]) })
	}
	if c.obtainWithRetry(ctx, cfg, host, h.kind, slots[h.kind]) {
		c.activate(host, h)
	}
}

// obtainInterim serves host with a certificate of the edge CA until the public one arrives.
func (c *Manager) obtainInterim(ctx context.Context, host string, h *hostCert, slots chan struct{}) {
	if c.obtainWithRetry(ctx, c.signers.Load().edge, host, kindEdge, slots) {
		c.activateInterim(host, h)
	}
}

// obtainWithRetry calls obtain until it succeeds or ctx ends, and reports whether it succeeded.
func (c *Manager) obtainWithRetry(ctx context.Context, cfg *certmagic.Config, host string, k certKind, slots chan struct{}) bool {
	for retry := (retry{kind: k}); ; {
		select {
		case <-ctx.Done():
			return false
		case slots <- struct{}{}:
		}
		err := c.obtain(ctx, cfg, host)
		<-slots
		if err == nil {
			return true
		}
		if ctx.Err() != nil {
			return false
		}
		delay, level := retry.next(err)
		c.log.Log(ctx, level, "certificate not obtained", "host", host, "err", err)
		_ = wait.Sleep(ctx, delay)
	}
}

// obtain loads host's certificate from storage, ordering one if there is none or it does not match its key.
func (c *Manager) obtain(ctx context.Context, cfg *certmagic.Config, host string) error {
	_, err := cfg.CacheManagedCertificate(ctx, host)
	if err == nil {
		return nil
	}
	mismatch := isKeyMismatch(err)
	if !mismatch && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %w", errStorage, err)
	}
	if err := checkIssuers(ctx, cfg.Issuers, host); err != nil { // before anything is locked
		return err
	}
	if mismatch {
		return repair(ctx, cfg, host)
	}
	if err := cfg.ObtainCertSync(ctx, host); err != nil {
		return err
	}
	_, err = cfg.CacheManagedCertificate(ctx, host)
	return err
}

// activate unblocks handshakes with host's own certificate, and drops its previous ones: the other kind, and any from
// former ACME issuers.
func (c *Manager) activate(host string, h *hostCert) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.hosts[host]
	if now == nil { // it left the table meanwhile
		c.drop(host, h.kind)
	}
	if now != h {
		return
	}
	h.own = true
	h.release()
	if h.kind == kindEdge {
		c.drop(host, kindACME)
		return
	}
	c.drop(host, kindEdge)
	mine := c.signers.Load().public
	for key := range c.issuers {
		if mine != nil && !slices.ContainsFunc(mine.Issuers, func(i certmagic.Issuer) bool { return i.IssuerKey() == key }) {
			c.caches[kindACME].RemoveManaged([]certmagic.SubjectIssuer{{Subject: host, IssuerKey: key}})
		}
	}
}

// activateInterim unblocks the handshakes of a public host with the edge CA's certificate.
func (c *Manager) activateInterim(host string, h *hostCert) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.hosts[host]
	if now == nil || now == h && h.own { // it left the table, or has its own meanwhile
		c.drop(host, kindEdge)
	}
	if now == h {
		h.release()
	}
}

const (
	// cleanupInterval is the time between searches for expired certificates on disk.
	cleanupInterval = 24 * time.Hour
	// keepExpiredFor is how long an expired certificate is kept.
	keepExpiredFor = 14 * 24 * time.Hour
)

// deleteExpired deletes expired certificates and keys from disk until ctx ends. Certificates in use are renewed long
// before they expire.
func (c *Manager) deleteExpired(ctx context.Context) {
	for ctx.Err() == nil {
		err := certmagic.CleanStorage(ctx, c.local, certmagic.CleanStorageOptions{Logger: c.zap(), ExpiredCerts: true,
			ExpiredCertGracePeriod: keepExpiredFor})
		if err != nil && ctx.Err() == nil {
			c.log.Warn("expired certificates not deleted", "err", err)
		}
		_ = wait.Sleep(ctx, cleanupInterval)
	}
}

// RenewDue starts renewing the public certificates that are due, without waiting for the next maintenance pass.
func (c *Manager) RenewDue(ctx context.Context) error {
	wait.Notify(c.repairs)
	return c.caches[kindACME].RenewManagedCertificates(ctx)
}
