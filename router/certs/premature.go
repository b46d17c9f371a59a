package certs

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/caddyserver/certmagic"

	"paas/internal/wait"
)

// prematureCheck is the time between searches for certificates that are not valid yet.
const prematureCheck = time.Minute

// replacePremature replaces the edge CA's certificates that were signed while a server's clock was ahead, until ctx
// ends. certmagic renews only those that are about to expire.
func (c *Manager) replacePremature(ctx context.Context) {
	for wait.Sleep(ctx, prematureCheck) == nil {
		if err := c.reissueAll(ctx); err != nil && ctx.Err() == nil {
			c.log.Warn("certificate that is not valid yet was not replaced; will retry", "err", err)
		}
	}
}

// reissueAll stops at the first failure, because the other hosts would fail too.
func (c *Manager) reissueAll(ctx context.Context) error {
	c.mu.Lock()
	hosts := slices.Collect(maps.Keys(c.hosts))
	c.mu.Unlock()
	for _, host := range hosts {
		if err := reissue(ctx, c.caches[kindEdge], c.signers.Load().edge, host); err != nil {
			return err
		}
	}
	return reissue(ctx, c.fallback.cache, c.fallback.cfg, wildcard(c.config.Table().Source().Domain))
}

// reissue replaces the certificate for name if it is not valid yet.
func reissue(ctx context.Context, cache *certmagic.Cache, cfg *certmagic.Config, name string) error {
	for _, old := range cache.AllMatchingCertificates(name) {
		if !time.Now().Before(old.Leaf.NotBefore) || !slices.Contains(old.Names, name) {
			continue
		}
		if err := cfg.RenewCertSync(ctx, name, true); err != nil {
			return err
		}
		fresh, err := cfg.CacheManagedCertificate(ctx, name)
		if err != nil {
			return err
		}
		cache.Remove([]string{old.Hash()})
		if time.Now().Before(fresh.Leaf.NotBefore) {
			return errors.New("the leader's clock is ahead of this node's")
		}
	}
	return nil
}
