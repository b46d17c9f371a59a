package certs

import (
	"context"
	"errors"
	"time"

	"github.com/caddyserver/certmagic"
)

// The second CA is used only while the first is unreachable or rate-limited. A host that fails validation would fail at
// both, and exhaust both limits.

// withSecond returns the issuers in order of preference. The caller holds c.mu.
func (c *Manager) withSecond(cfg *certmagic.Config, s *storage, first acmeIssuer) []certmagic.Issuer {
	if c.acme.Second.Directory == "" {
		return []certmagic.Issuer{first}
	}
	second, err := c.newACMEIssuer(cfg, s, c.acme.second(), c.zap())
	if err != nil {
		c.log.Error("no secondary CA", "err", err)
		return []certmagic.Issuer{first}
	}
	second.before = first.orders
	return []certmagic.Issuer{first, second}
}

// checkTurn returns nil if an order for host may go to i: it is the first CA, or the one before it refuses the order.
func (i acmeIssuer) checkTurn(ctx context.Context, host string) error {
	if i.before == nil {
		return nil
	}
	_, err := i.before.ready(ctx, host)
	var wait *waitError
	switch {
	case err == nil:
		return &waitError{time.Now().Add(orderPoll), "the primary CA is accepting orders again", false}
	case errors.As(err, &wait) && wait.refused:
		return nil
	}
	return err
}

// checkIssuers returns nil if an issuer would take an order for host now, and otherwise the reason. Each issuer is
// consulted only if the previous ones refuse.
func checkIssuers(ctx context.Context, issuers []certmagic.Issuer, host string) error {
	var first error
	for _, i := range issuers {
		issuer, ok := i.(acmeIssuer)
		if !ok {
			return nil // the edge CA always signs
		}
		err := issuer.orders.readyUnlocked(ctx, host)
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
