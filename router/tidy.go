package router

import (
	"context"
	"time"

	"github.com/caddyserver/certmagic"

	"paas/wait"
)

const (
	// tidyEvery sets how often a router looks for certificates on its disk that ended.
	tidyEvery = 24 * time.Hour
	// endedFor is the time after their end at which they are deleted.
	endedFor = 14 * 24 * time.Hour
)

// tidy deletes certificates and keys from this router's disk that ended: those in use are renewed
// long before. It returns when ctx ends.
func (c *certs) tidy(ctx context.Context) {
	for ctx.Err() == nil {
		err := certmagic.CleanStorage(ctx, c.local, certmagic.CleanStorageOptions{Logger: c.zap(), ExpiredCerts: true, ExpiredCertGracePeriod: endedFor})
		if err != nil && ctx.Err() == nil {
			c.r.log.Warn("ended certificates not deleted", "err", err)
		}
		_ = wait.Sleep(ctx, tidyEvery)
	}
}
