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

	"paas/issuance"
)

// errStorage marks failures that say nothing about the issuer.
var errStorage = errors.New("certificate storage cannot be read")

// retry says when a certificate is tried for again.
type retry struct {
	kind    certKind
	servers int    // failures of servers so far
	said    string // what was logged last
}

// next counts a failure. Servers come back within seconds; when an authority may be
// asked again is the orders' business.
func (r *retry) next(err error) (time.Duration, slog.Level) {
	var wait *waitError
	if errors.As(err, &wait) {
		return min(max(time.Until(wait.until), time.Second), maxWait), r.level(wait.why)
	}
	if r.kind == kindACME && !errors.Is(err, errStorage) {
		return lookAgain, r.level(err.Error())
	}
	r.servers++
	return min(200*time.Millisecond<<min(r.servers-1, 8), 15*time.Second), r.level("storage")
}

// level warns of each reason once: servers that are away are reported elsewhere, and a
// missing DNS record may be missing for days.
func (r *retry) level(why string) slog.Level {
	if r.said == why {
		return slog.LevelDebug
	}
	r.said = why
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

// acmeIssuer is certmagic's, except that it asks orders first, tries one kind of
// challenge per order, and never asks a terminal for an e-mail address.
type acmeIssuer struct {
	*certmagic.ACMEIssuer // never changed: each order has a copy
	orders                *orders
	before                *orders // of the authority that has to refuse first; nil for the first one
}

// PreCheck is never interactive.
func (i acmeIssuer) PreCheck(ctx context.Context, names []string, _ bool) error {
	one := *i.ACMEIssuer
	return one.PreCheck(ctx, names, false)
}

// Issue orders a certificate if that may be done now, first ones and renewals alike.
// With one kind of challenge at a time an order fails at most one validation; the
// library alone would go through all of them.
func (i acmeIssuer) Issue(ctx context.Context, csr *x509.CertificateRequest) (*certmagic.IssuedCertificate, error) {
	if len(csr.DNSNames) != 1 {
		return nil, fmt.Errorf("order for %d names, want one", len(csr.DNSNames))
	}
	if err := i.turn(ctx, csr.DNSNames[0]); err != nil {
		return nil, certmagic.ErrNoRetry{Err: err}
	}
	order, err := i.orders.begin(ctx, csr.DNSNames[0])
	if err != nil {
		return nil, certmagic.ErrNoRetry{Err: err}
	}
	var after time.Time
	one := *i.ACMEIssuer
	one.Logger = zap.New(refusals{i.Logger.Core(), &after})
	overTLS := order.leads.HTTPS != (order.past.Tries%2 == 1) // every second try the other way
	one.DisableHTTPChallenge, one.DisableTLSALPNChallenge = overTLS, !overTLS
	var cert *certmagic.IssuedCertificate
	if err = one.PreCheck(ctx, csr.DNSNames, false); err == nil {
		cert, err = one.Issue(ctx, csr)
	}
	if err != nil {
		return nil, certmagic.ErrNoRetry{Err: i.orders.end(ctx, order, err, after)}
	}
	if err := i.orders.end(ctx, order, nil, after); err != nil { // a failure too many is remembered
		i.orders.storage.log.Warn("certificate order not closed", "host", order.host, "err", err)
	}
	return cert, nil
}

// newACMEIssuer makes an issuer whose challenges the router's own listeners
// answer: certmagic finds the ports in use and leaves them alone.
func (c *Manager) newACMEIssuer(cfg *certmagic.Config, s *storage, a ACMEConfig, log *zap.Logger) (acmeIssuer, error) {
	// A staging directory would be asked when an order is repeated, which orders does.
	template := certmagic.ACMEIssuer{CA: a.Directory, TestCA: a.Directory, Email: a.Email, Profile: a.Profile, Agreed: true, Logger: log}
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
		asker: issuance.Asker{Cluster: a.Cluster, Resolver: a.Resolver, Lookup: c.config.Lookup, Dial: c.config.Visit}}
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
