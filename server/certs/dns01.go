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
	"paas/issuance"
	"paas/server/control"
	"paas/server/zones"
)

const (
	// propagationTimeout limits the wait for a TXT record. The CA is asked to validate afterwards in any case, because
	// the zone's name servers may be unreachable from here.
	propagationTimeout = 2 * time.Minute
	propagationPoll    = 2 * time.Second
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
	account  zones.Account
	resolver string
	log      *slog.Logger
	zone     string // set by Present
}

func challengeRecord(c acme.Challenge) zones.Record {
	return zones.Record{Name: c.DNS01TXTRecordName(), Value: c.DNS01KeyAuthorization()}
}

// Present writes the record.
func (s *dnsSolver) Present(ctx context.Context, c acme.Challenge) (err error) {
	r := challengeRecord(c)
	if s.zone, err = s.account.Zone(ctx, r.Name); err != nil {
		return err
	}
	return s.account.Add(ctx, s.zone, r)
}

// Wait returns once the zone's servers have the record.
func (s *dnsSolver) Wait(ctx context.Context, c acme.Challenge) error {
	bounded, cancel := context.WithTimeout(ctx, propagationTimeout)
	defer cancel()
	again := time.NewTicker(propagationPoll)
	defer again.Stop()
	for r := challengeRecord(c); ; {
		there, err := issuance.Published(bounded, s.resolver, s.zone, r.Name, r.Value)
		if there {
			return nil
		}
		select {
		case <-again.C:
		case <-bounded.Done():
			s.log.Warn("DNS record not seen", "host", r.Name, "err", err)
			return ctx.Err()
		}
	}
}

// CleanUp removes the record.
func (s *dnsSolver) CleanUp(ctx context.Context, c acme.Challenge) error {
	if s.zone == "" {
		return nil
	}
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	return s.account.Remove(ctx, s.zone, challengeRecord(c))
}
