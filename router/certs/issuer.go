package certs

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"time"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3/acme"
	"go.uber.org/zap"

	"paas/internal/issuance"
	"paas/internal/wait"
)

// errStorage marks failures of the storage rather than of the issuer.
var errStorage = errors.New("cannot read certificate storage")

// retry computes the delay before the next attempt to obtain a certificate.
type retry struct {
	kind     certKind
	failures int    // number of storage failures so far
	logged   string // the reason that was logged last
}

// next records a failure and returns the delay and the log level. Storage failures are retried within seconds; orders
// decides when a CA may be contacted again.
func (r *retry) next(err error) (time.Duration, slog.Level) {
	if w, ok := errors.AsType[*waitError](err); ok {
		return min(max(time.Until(w.until), time.Second), maxWait), r.level(w.why)
	}
	if r.kind == kindACME && !errors.Is(err, errStorage) {
		return recheckInterval, r.level(err.Error())
	}
	r.failures++
	return wait.Delay(200*time.Millisecond, 15*time.Second, r.failures), r.level("storage")
}

// level returns Warn only for a new reason. Unreachable servers are reported elsewhere, and a DNS record may be missing
// for days.
func (r *retry) level(why string) slog.Level {
	if r.logged == why {
		return slog.LevelDebug
	}
	r.logged = why
	return slog.LevelWarn
}

// edgeIssuerKey names the edge CA's part of the storage.
const edgeIssuerKey = "paas-edge"

// edgeIssuer has certificates signed by the cluster's edge CA.
type edgeIssuer struct{ remote Remote }

// Issue sends the request to a server.
func (i edgeIssuer) Issue(ctx context.Context, csr *x509.CertificateRequest) (*certmagic.IssuedCertificate, error) {
	ctx, cancel := context.WithTimeout(ctx, remoteTimeout)
	defer cancel()
	chain, err := i.remote.SignEdge(ctx, csr.Raw)
	if err != nil {
		return nil, fmt.Errorf("sign with the edge CA: %w", err)
	}
	return &certmagic.IssuedCertificate{Certificate: chain}, nil
}

// IssuerKey is constant: all routers of a cluster share one edge CA.
func (edgeIssuer) IssuerKey() string { return edgeIssuerKey }

// acmeIssuer wraps certmagic's issuer. It consults orders first, tries one challenge type per order, and never prompts
// for an e-mail address.
type acmeIssuer struct {
	*certmagic.ACMEIssuer // never changed: each order has a copy
	orders                *orders
	before                *orders // orders of the CA that must refuse first; nil for the first CA
}

// PreCheck is never interactive.
func (i acmeIssuer) PreCheck(ctx context.Context, names []string, _ bool) error {
	one := *i.ACMEIssuer
	return one.PreCheck(ctx, names, false)
}

// Issue orders a new or renewed certificate if the limits allow it. With one challenge type, an order fails at most one
// validation; certmagic alone would try all types.
func (i acmeIssuer) Issue(ctx context.Context, csr *x509.CertificateRequest) (*certmagic.IssuedCertificate, error) {
	if len(csr.DNSNames) != 1 {
		return nil, fmt.Errorf("order for %d names, want one", len(csr.DNSNames))
	}
	if err := i.checkTurn(ctx, csr.DNSNames[0]); err != nil {
		return nil, certmagic.ErrNoRetry{Err: err}
	}
	order, err := i.orders.begin(ctx, csr.DNSNames[0])
	if err != nil {
		return nil, certmagic.ErrNoRetry{Err: err}
	}
	var after time.Time
	one := *i.ACMEIssuer
	one.Logger = zap.New(retryAfterCore{i.Logger.Core(), &after})
	overTLS := order.dnsCheck.HTTPS != (order.past.Tries%2 == 1) // alternate between attempts
	one.DisableHTTPChallenge, one.DisableTLSALPNChallenge = overTLS, !overTLS
	var cert *certmagic.IssuedCertificate
	if err = one.PreCheck(ctx, csr.DNSNames, false); err == nil {
		cert, err = one.Issue(ctx, csr)
	}
	if err != nil {
		return nil, certmagic.ErrNoRetry{Err: i.orders.end(ctx, order, err, after)}
	}
	if err := i.orders.end(ctx, order, nil, after); err != nil { // at worst one extra failure stays on record
		i.orders.storage.log.Warn("certificate order not closed", "host", order.host, "err", err)
	}
	return cert, nil
}

// newACMEIssuer returns an issuer whose challenges the router's listeners serve. certmagic finds their ports in use and
// does not listen itself.
func (c *Manager) newACMEIssuer(cfg *certmagic.Config, s *storage, a ACMEConfig, log *zap.Logger) (acmeIssuer, error) {
	// Without TestCA, certmagic would send repeated orders to a staging directory. Its renewals would also name the
	// certificate that they replace, which a CA refuses after a change of the account.
	template := certmagic.ACMEIssuer{CA: a.Directory, TestCA: a.Directory, Email: a.Email, Profile: a.Profile,
		Agreed: true, Logger: log}
	if a.CA != "" {
		template.TrustedRoots = x509.NewCertPool()
		if !template.TrustedRoots.AppendCertsFromPEM([]byte(a.CA)) {
			return acmeIssuer{}, fmt.Errorf("ACME CA: no certificate in the PEM text")
		}
	}
	if a.KeyID != "" {
		template.ExternalAccount = &acme.EAB{KeyID: a.KeyID, MACKey: a.MACKey}
	}
	plain, secure := c.config.Addrs()
	template.ListenHost, template.AltHTTPPort = listenHostPort(plain)
	_, template.AltTLSALPNPort = listenHostPort(secure)
	orders := &orders{storage: s, authority: issuance.Authority(a.Directory), limits: issuance.LimitsOf(a.Directory),
		asker: issuance.Prober{Cluster: a.Cluster, Resolver: a.Resolver, Lookup: c.config.Lookup, Dial: c.config.Dial}}
	return acmeIssuer{ACMEIssuer: certmagic.NewACMEIssuer(cfg, template), orders: orders}, nil
}

func listenHostPort(a net.Addr) (string, int) {
	host, port, _ := net.SplitHostPort(a.String())
	n, _ := strconv.Atoi(port) // a listener's address has one
	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
		host = ""
	}
	return host, n
}
