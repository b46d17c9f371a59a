package certs

import (
	"context"
	"errors"
	"time"

	"github.com/caddyserver/certmagic"
)

// The second authority is for the time in which the first one is away, or has reached its limits. A
// host that fails validation would fail it there, too, and use up both.

// withSecond returns the authorities in their order. certs.mu is held.
func (c *Manager) withSecond(cfg *certmagic.Config, s *storage, first acmeIssuer) []certmagic.Issuer {
	if c.acme.Second.Directory == "" {
		return []certmagic.Issuer{first}
	}
	second, err := c.newACMEIssuer(cfg, s, c.acme.second(), c.zap())
	if err != nil {
		c.log.Error("no second authority", "err", err)
		return []certmagic.Issuer{first}
	}
	second.before = first.orders
	return []certmagic.Issuer{first, second}
}

// turn returns nil if an order for host may go to i's authority: the one before it refuses it now.
func (i acmeIssuer) turn(ctx context.Context, host string) error {
	if i.before == nil {
		return nil
	}
	_, err := i.before.ready(ctx, host)
	var wait *waitError
	switch {
	case err == nil:
		return &waitError{time.Now().Add(orderTime), "the first authority takes orders again", false}
	case errors.As(err, &wait) && wait.refused:
		return nil
	}
	return err
}

// follow says whether one of the issuers takes an order for host now, or why none does. Authorities
// are asked in their order, each only if those before it refuse.
func follow(ctx context.Context, issuers []certmagic.Issuer, host string) error {
	var first error
	for _, i := range issuers {
		issuer, ok := i.(acmeIssuer)
		if !ok {
			return nil // the edge CA always signs
		}
		err := issuer.orders.follow(ctx, host)
		var wait *waitError
		if !errors.As(err, &wait) || !wait.refused {
			return err
		}
		if first == nil {
			first = err
		}
	}
	return first
}
