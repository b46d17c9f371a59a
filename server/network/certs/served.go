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
	"paas/internal/issuance"
)

// fillCertificate fills in the certificate and order status of d from the state.
func (s *domainService) fillCertificate(st *cluster.State, d *api.DomainInfo, now time.Time) {
	if c := st.Coverage().Of(d.Host); c != nil {
		d.Issuer, d.Expires = c.Issuer, c.NotAfter
		if c.Ordered {
			d.NextTry = s.wildcardDue(st, time.Time{})
			d.LastError = s.hostOrders(st, issuance.Authority(s.ACME().Directory), string(wildcardOf(st))).Problem
		}
		return
	}
	if d.TLS != "acme" {
		return
	}
	first, host := issuance.Authority(s.ACME().Directory), string(d.Host)
	orders := s.hostOrders(st, first, host)
	d.LastError = orders.Problem
	var newest *x509.Certificate
	for _, directory := range []string{s.ACME().Directory, s.ACME().Second.Directory} {
		key := issuance.CertificateKey(issuance.Authority(directory), host)
		if leaf := s.leaf(st, key); leaf != nil && (newest == nil || leaf.NotBefore.After(newest.NotBefore)) {
			newest = leaf
			d.Issuer, d.Expires, d.NextTry = identity.IssuerName(leaf), leaf.NotAfter, s.renewalTime(st, key, leaf)
		}
	}
	if newest == nil {
		d.Pending = true
		d.Missing, d.NextTry = s.orderDelay(st, first, host, now)
	} else if now.After(d.NextTry) {
		d.NextTry = orders.Until
	}
}

// leaf returns the certificate stored under key, or nil.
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

// renewalTime returns when routers will renew the certificate under key: at the time they picked from the CA's window,
// but no later than with a third of its lifetime left.
func (s *domainService) renewalTime(st *cluster.State, key string, leaf *x509.Certificate) time.Time {
	var kept struct {
		Issuer struct {
			Renewal struct {
				Selected time.Time `json:"_selectedTime"`
			} `json:"renewal_info"`
		} `json:"issuer_data"`
	}
	s.loadJSON(st, strings.TrimSuffix(key, ".crt")+".json", &kept)
	late := lateRenewal(leaf.NotBefore, leaf.NotAfter)
	if at := kept.Issuer.Renewal.Selected; !at.IsZero() && at.Before(late) {
		return at
	}
	return late
}

// fillFromRouter fills in the certificate that a router presents for d. Only the routers hold certificates of the
// internal CA.
func (s *domainService) fillFromRouter(ctx context.Context, d *api.DomainInfo, routers []netip.Addr) {
	dial := s.cfg.Asker.Dial
	if dial == nil {
		dial = (&net.Dialer{}).DialContext
	}
	for _, at := range routers {
		conn, err := dial(ctx, "tcp", net.JoinHostPort(at.String(), strconv.Itoa(s.cfg.HTTPSPort)))
		if err != nil {
			continue
		}
		// No data is sent, so the peer need not be verified.
		hello := tls.Client(conn, &tls.Config{InsecureSkipVerify: true, ServerName: string(d.Host), MinVersion: tls.VersionTLS12})
		err = hello.HandshakeContext(ctx)
		_ = conn.Close() // only the handshake was needed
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
