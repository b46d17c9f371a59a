package certs

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/issuance/proof"
)

// GetCertificate returns the certificate for a handshake. It returns nil, nil to make crypto/tls send
// unrecognized_name.
func (c *Manager) GetCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	host := strings.ToLower(hello.ServerName)
	t := c.config.Table()
	rt := t.Match(host)
	if rt == nil {
		return c.fallback.get(hello, host, t.Source().Domain), nil
	}
	if rt.Certificate != "" {
		if cert := c.uploads.get(hello.Context(), rt.Certificate); cert != nil {
			return cert, nil
		}
	}
	host = strings.ToLower(string(rt.Host)) // a wildcard has one certificate for all its names
	s := c.signers.Load()
	c.mu.Lock()
	h := c.hostLocked(s, host, rt)
	c.mu.Unlock()
	if len(hello.SupportedProtos) == 1 && hello.SupportedProtos[0] == acmez.ACMETLS1Protocol {
		if s.public == nil {
			return nil, nil
		}
		return s.public.GetCertificate(hello)
	}
	select {
	case <-h.ready:
	case <-hello.Context().Done(): // the handshake timed out
		return nil, fmt.Errorf("no certificate for %s yet: %w", host, hello.Context().Err())
	}
	if kept := h.keptPublic(); kept != nil {
		return cmp.Or(c.cached(host, kindACME), kept), nil
	}
	if cert := c.find(host, h.kind); cert != nil {
		return cert, nil
	}
	return nil, fmt.Errorf("no certificate for %s in memory", host)
}

// find returns host's certificate of the kind k, else of the other kind, else nil.
func (c *Manager) find(host string, k certKind) *tls.Certificate {
	for _, kind := range []certKind{k, 1 - k, k} { // k may have replaced the other kind between two lookups
		if cert := c.cached(host, kind); cert != nil {
			return cert
		}
	}
	return nil
}

// cached returns host's certificate of the kind k, or nil.
func (c *Manager) cached(host string, k certKind) *tls.Certificate {
	for _, cert := range c.caches[k].AllMatchingCertificates(host) {
		return &cert.Certificate
	}
	return nil
}

// ServeChallenge serves the ACME http-01 challenges of a routed host, and the probes with which routers check that its
// name points to this cluster. It reports whether it handled req.
func (c *Manager) ServeChallenge(w http.ResponseWriter, req *http.Request, host string, rt *cluster.Route) bool {
	if !certmagic.LooksLikeHTTPChallenge(req) {
		return false
	}
	if proof.Serve(w, req, c.ACME().Cluster, host) {
		return true
	}
	s := c.signers.Load()
	return !rt.Internal && s.public != nil && s.issuer.HandleHTTPChallenge(w, req)
}

// Samples returns the validity periods of the public certificates, and of the internal ones of the lower-case hosts in
// internal, as metrics.
func (c *Manager) Samples(internal map[string]bool) []metric.SampleSet {
	var hosts []string
	c.mu.Lock()
	for host, h := range c.hosts {
		if h.kind == kindACME || internal[host] {
			hosts = append(hosts, host)
		}
	}
	c.mu.Unlock()
	slices.Sort(hosts)
	var all []metric.SampleSet
	for _, host := range hosts {
		cert := c.find(host, kindACME)
		if cert != nil && cert.Leaf != nil {
			all = append(all, metric.CertificateSamples(cluster.Hostname(host), cert.Leaf.NotBefore, cert.Leaf.NotAfter))
		}
	}
	return all
}
