package certs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/issuance"
)

// fillCertificate says what the state knows of the certificate of d's host, and of its orders.
func (s *domainService) fillCertificate(st *cluster.State, d *api.DomainInfo, now time.Time) {
	if c := st.Coverage().Of(d.Host); c != nil {
		d.Issuer, d.Expires = c.Issuer, c.NotAfter
		if c.Ordered {
			d.NextTry = s.wildcardDue(st, time.Time{})
			d.LastError = s.hostOrders(st, issuance.Authority(s.cfg.ACME.Directory), string(wildcardOf(st))).Problem
		}
		return
	}
	if d.TLS != "acme" {
		return
	}
	first, host := issuance.Authority(s.cfg.ACME.Directory), string(d.Host)
	orders := s.hostOrders(st, first, host)
	d.LastError = orders.Problem
	var newest *x509.Certificate
	for _, directory := range []string{s.cfg.ACME.Directory, s.cfg.ACME.Second.Directory} {
		key := issuance.CertificateKey(issuance.Authority(directory), host)
		if leaf := s.leaf(st, key); leaf != nil && (newest == nil || leaf.NotBefore.After(newest.NotBefore)) {
			newest = leaf
			d.Issuer, d.Expires, d.NextTry = identity.IssuerName(leaf), leaf.NotAfter, s.renewal(st, key, leaf)
		}
	}
	if newest == nil {
		d.Pending = true
		d.Missing, d.NextTry = s.limited(st, first, host, now)
	} else if now.After(d.NextTry) {
		d.NextTry = orders.Until
	}
}

// leaf reads the certificate under key; nil if there is none.
func (s *domainService) leaf(st *cluster.State, key string) *x509.Certificate {
	f, ok := st.File(key)
	if !ok {
		return nil
	}
	text, err := s.Sealer.Open(f.Value, filePurpose(key))
	if err == nil {
		var leaf *x509.Certificate
		if leaf, err = identity.ParseCertificate(text); err == nil {
			return leaf
		}
	}
	s.Log.Warn("certificate not read", "key", key, "err", err)
	return nil
}

// renewal returns the time at which routers renew the certificate under key: the one that they chose from the
// window of the authority, and at the latest when a third of its life is left.
func (s *domainService) renewal(st *cluster.State, key string, leaf *x509.Certificate) time.Time {
	var kept struct {
		Issuer struct {
			Renewal struct {
				Selected time.Time `json:"_selectedTime"`
			} `json:"renewal_info"`
		} `json:"issuer_data"`
	}
	s.recall(st, strings.TrimSuffix(key, ".crt")+".json", &kept)
	late := lateRenewal(leaf.NotBefore, leaf.NotAfter)
	if at := kept.Issuer.Renewal.Selected; !at.IsZero() && at.Before(late) {
		return at
	}
	return late
}

// fillShown asks a router for the certificate that visitors get: those of the cluster's own
// authority lie with the routers alone.
func (s *domainService) fillShown(ctx context.Context, d *api.DomainInfo, routers []netip.Addr) {
	dial := s.cfg.Asker.Dial
	if dial == nil {
		dial = (&net.Dialer{}).DialContext
	}
	for _, at := range routers {
		conn, err := dial(ctx, "tcp", net.JoinHostPort(at.String(), strconv.Itoa(s.cfg.HTTPSPort)))
		if err != nil {
			continue
		}
		// Nothing is sent: it does not matter who answers.
		hello := tls.Client(conn, &tls.Config{InsecureSkipVerify: true, ServerName: string(d.Host), MinVersion: tls.VersionTLS12})
		err = hello.HandshakeContext(ctx)
		_ = conn.Close() // everything was said
		if err != nil {
			continue
		}
		leaf := hello.ConnectionState().PeerCertificates[0]
		d.Issuer, d.Expires = identity.IssuerName(leaf), leaf.NotAfter
		if !d.Pending {
			d.NextTry = lateRenewal(leaf.NotBefore, leaf.NotAfter)
		}
		return
	}
}
