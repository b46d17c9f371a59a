package certs

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/internal/issuance"
	"paas/server/network/dnsprovider"
	"paas/store/command"
)

// Encryption purposes of the DNS account's secrets.
const (
	dnsSecretPurpose = "dns-account/secret"
	orderKeyPurpose  = "dns-account/order-key"
)

// challengeLabel is the prefix of the TXT record for a dns-01 challenge.
const challengeLabel = "_acme-challenge."

// wildcardOf returns the wildcard name that covers the apps' default domains, or "" if the domain is private.
func wildcardOf(st *cluster.State) cluster.Hostname {
	domain := st.Settings().Domain
	if domain.Private() {
		return ""
	}
	return "*." + domain
}

// OpenDNS opens the cluster's account at a DNS provider. limiter may be nil.
func (m *Manager) OpenDNS(a *cluster.DNSAccount, limiter *dnsprovider.Limiter) (dnsprovider.Account, error) {
	secret, err := m.Sealer.Open(a.Secret, dnsSecretPurpose)
	if err != nil {
		return nil, err
	}
	guard := m.Guard(true)
	web := guard.Transport(&http.Transport{TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12},
		DisableKeepAlives: true}, 10*time.Second)
	return dnsprovider.Open(a, cluster.Redacted(secret), dnsprovider.Config{HTTP: web, Guard: guard, Limiter: limiter})
}

func (s *certificateService) DNSAccount(ctx context.Context) (*api.DNSAccountInfo, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	in := &api.DNSAccountInfo{Host: wildcardOf(st)}
	a := st.DNSAccount()
	if a == nil {
		return in, nil
	}
	in.DNSAccount = *a
	in.Secret, in.OrderKey = cluster.Secret{}, cluster.Secret{}
	in.NextTry = s.wildcardDue(st, time.Time{})
	if c := st.Coverage()[in.Host]; c != nil {
		in.Certificate, in.Expires = c.ID, c.NotAfter
	}
	in.LastError = s.hostOrders(st, issuance.Authority(s.ACME().Directory), string(in.Host)).Problem
	return in, nil
}

func (s *certificateService) SetDNSAccount(ctx context.Context, in api.SetDNSAccount) (*api.DNSAccountInfo, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	a := cluster.DNSAccount{Provider: in.Provider, KeyID: in.KeyID, Server: in.Server}
	if err := a.Validate(); err != nil {
		return nil, err
	}
	if err := cluster.ValidateClientSecret(in.Secret); err != nil || in.Secret == "" {
		return nil, cluster.Invalid("dns_secret", "the DNS account secret is not valid").
			Because("it must be printable ASCII characters without spaces")
	}
	no := cluster.Conflict("dns_account", "the DNS account was not set")
	host := wildcardOf(st)
	switch {
	case host == "":
		return nil, no.Because("public CAs do not issue certificates for %s", st.Settings().Domain).
			WithFix("choose a public domain", "paas settings set domain=apps.example.com")
	case s.ACME().Directory == "":
		return nil, no.Because("the servers are not configured to order public certificates").
			WithFix("turn that on", "paas settings set acme-email=ops@example.com")
	}
	if a.Secret, err = s.Sealer.Seal([]byte(in.Secret.Reveal()), dnsSecretPurpose); err != nil {
		return nil, err
	}
	if a.OrderKey, err = s.newOrderKey(st); err != nil {
		return nil, err
	}
	name := challengeLabel + string(st.Settings().Domain)
	warning, err := s.testAccount(ctx, &a, name)
	if err != nil {
		return nil, no.Because("%v", err).
			WithHint("check that the key can change the TXT record " + name + ", or its CNAME's target, then set it again")
	}
	if _, err := s.Store.Propose(ctx, command.SetDNSAccount{By: s.By(ctx), Account: a}); err != nil {
		return nil, err
	}
	info, err := s.DNSAccount(ctx)
	if err == nil {
		info.Warning = warning
	}
	return info, err
}

// newOrderKey returns the encrypted ACME account key. It generates a key only if the cluster has no DNS account yet.
func (m *Manager) newOrderKey(st *cluster.State) (cluster.Secret, error) {
	if old := st.DNSAccount(); old != nil {
		return old.OrderKey, nil
	}
	text, err := identity.NewKeyPEM()
	if err != nil {
		return cluster.Secret{}, err
	}
	return m.Sealer.Seal(text, orderKeyPurpose)
}

// testTimeout limits the wait for the test record, for which a user is waiting.
const testTimeout = 10 * time.Second

// testAccount adds a TXT record at name, looks it up and removes it. A record that does not appear in time is only a
// warning, because some providers take minutes.
func (s *certificateService) testAccount(ctx context.Context, a *cluster.DNSAccount, name string) (warning string, err error) {
	account, err := s.OpenDNS(a, nil)
	if err != nil {
		return "", err
	}
	record, err := dnsprovider.Present(ctx, account, s.ACME().Resolver, dnsprovider.Record{Name: name, Value: "paas-" + rand.Text()})
	if err != nil {
		return "", err
	}
	bounded, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	if err = record.Wait(bounded); errors.Is(err, dnsprovider.ErrNotSeen) {
		warning, err = fmt.Sprintf("the test record %s did not appear in DNS within %s; if the order fails, check that "+
			"the domain uses this provider's name servers", record.Name, testTimeout), nil
	}
	removeErr := removeRecord(ctx, record)
	return warning, cmp.Or(err, removeErr)
}

func (s *certificateService) RemoveDNSAccount(ctx context.Context) error {
	st, err := s.ReadState(ctx)
	if err != nil {
		return err
	}
	if st.DNSAccount() == nil {
		return cluster.NotFound("dns_account", "the cluster has no DNS account").
			WithFix("set one", "paas certs dns set cloudflare --secret -")
	}
	_, err = s.Store.Propose(ctx, command.RemoveDNSAccount{By: s.By(ctx)})
	return err
}
