package certs

import (
	"context"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/mholt/acmez/v3"
	"github.com/mholt/acmez/v3/acme"

	"paas/api/mesh"
	"paas/server/network/dnsprovider"
)

const (
	// propagationTimeout limits the wait for a TXT record. The CA is asked to validate afterwards in any case, because
	// the zone's name servers may be unreachable from here.
	propagationTimeout = 2 * time.Minute
	// removalTimeout limits removing a record, which is asynchronous at some providers.
	removalTimeout = 30 * time.Second
)

// orderByDNS orders a certificate for host and returns its chain. mine is the ACME account key. If the first CA fails
// for a reason other than validation, orderByDNS tries the second CA.
func orderByDNS(ctx context.Context, set mesh.ACMESettings, p *dnsSolver, mine, key crypto.Signer, host string) ([]byte, error) {
	chain, err := orderAt(ctx, set, p, mine, key, host)
	var problem acme.Problem
	if validated := errors.As(err, &problem) && problem.Resource != nil; err != nil && !validated && set.Second.Directory != "" {
		p.log.Warn("CA rejected the order", "directory", set.Directory, "err", err)
		set.Directory, set.KeyID, set.MACKey, set.Profile = set.Second.Directory, set.Second.KeyID, set.Second.MACKey, ""
		chain, err = orderAt(ctx, set, p, mine, key, host)
	}
	if errors.As(err, &problem) && problem.Resource != nil {
		return nil, &validationError{problem.Detail}
	}
	if errors.As(err, &problem) && problem.Detail != "" {
		return nil, errors.New("the CA responded: " + problem.Detail)
	}
	return chain, err
}

// validationError reports a failed challenge, which counts against the CA's rate limits.
type validationError struct{ detail string }

func (e *validationError) Error() string { return "the CA responded: " + e.detail }

func orderAt(ctx context.Context, set mesh.ACMESettings, p *dnsSolver, mine, key crypto.Signer, host string) ([]byte, error) {
	client := acmez.Client{Client: acmeClient(set), ChallengeSolvers: map[string]acmez.Solver{acme.ChallengeTypeDNS01: p}}
	account := acme.Account{TermsOfServiceAgreed: true, PrivateKey: mine}
	if set.Email != "" {
		account.Contact = []string{"mailto:" + set.Email}
	}
	if set.KeyID != "" {
		if err := account.SetExternalAccountBinding(ctx, client.Client, acme.EAB{KeyID: set.KeyID, MACKey: set.MACKey.Reveal()}); err != nil {
			return nil, fmt.Errorf("bind the CA account: %w", err)
		}
	}
	account, err := client.NewAccount(ctx, account) // returns the existing account if the CA knows the key
	if err != nil {
		return nil, err
	}
	csr, err := acmez.NewCSR(key, []string{host})
	if err != nil {
		return nil, err
	}
	order, err := acmez.OrderParametersFromCSR(account, csr)
	if err != nil {
		return nil, err
	}
	order.Profile = set.Profile
	chains, err := client.ObtainCertificate(ctx, order)
	if err != nil {
		return nil, err
	}
	if len(chains) == 0 {
		return nil, errors.New("the CA returned no certificate")
	}
	return chains[0].ChainPEM, nil
}

// acmeClient returns a client for the CA in set. It keeps no idle connections.
func acmeClient(set mesh.ACMESettings) *acme.Client {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12}}
	if set.CA != "" {
		transport.TLSClientConfig.RootCAs = x509.NewCertPool()
		transport.TLSClientConfig.RootCAs.AppendCertsFromPEM([]byte(set.CA))
	}
	return &acme.Client{Directory: set.Directory, UserAgent: "paas", HTTPClient: &http.Client{Transport: transport,
		Timeout: time.Minute}}
}

// renewalInfo fetches the CA's suggested renewal window for leaf (RFC 9773).
func renewalInfo(ctx context.Context, set mesh.ACMESettings, leaf *x509.Certificate) (acme.RenewalInfo, error) {
	return acmeClient(set).GetRenewalInfo(ctx, leaf)
}

// dnsSolver solves dns-01 challenges. It implements acmez.Solver and acmez.Waiter.
type dnsSolver struct {
	account  dnsprovider.Account
	resolver string
	log      *slog.Logger
	record   *dnsprovider.Challenge // set by Present
}

// Present writes the record.
func (s *dnsSolver) Present(ctx context.Context, c acme.Challenge) (err error) {
	r := dnsprovider.Record{Name: c.DNS01TXTRecordName(), Value: c.DNS01KeyAuthorization()}
	s.record, err = dnsprovider.Present(ctx, s.account, s.resolver, r)
	return err
}

// Wait returns once the zone's servers have the record. It fails if the validation certainly would.
func (s *dnsSolver) Wait(ctx context.Context, _ acme.Challenge) error {
	bounded, cancel := context.WithTimeout(ctx, propagationTimeout)
	defer cancel()
	err := s.record.Wait(bounded)
	if errors.Is(err, dnsprovider.ErrNotSeen) {
		s.log.Warn("DNS record not seen", "host", s.record.Name, "err", err)
		return ctx.Err()
	}
	return err
}

// CleanUp removes the record.
func (s *dnsSolver) CleanUp(ctx context.Context, _ acme.Challenge) error {
	if s.record == nil {
		return nil
	}
	return removeRecord(ctx, s.record)
}

// removeRecord removes a record even if ctx is done.
func removeRecord(ctx context.Context, c *dnsprovider.Challenge) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removalTimeout)
	defer cancel()
	return c.Remove(ctx)
}
