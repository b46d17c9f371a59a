package api_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	. "paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
)

// certificate returns the identity of a server of a new cluster, made at a time.
func certificate(t *testing.T, at time.Time) (node *identity.Node, caPEM string) {
	t.Helper()
	ca, err := identity.NewAuthority("test", at)
	if err != nil {
		t.Fatal(err)
	}
	node, err = ca.NewNode("00000000000000aa", identity.RoleServer, []net.IP{net.IPv4(127, 0, 0, 1)}, at)
	if err != nil {
		t.Fatal(err)
	}
	return node, ca.CertificatePEM()
}

// The same handler and client with the cluster's own certificates and pinning.
func TestClientPinsTheClusterAuthority(t *testing.T) {
	server, ca := certificate(t, time.Now())
	s := newServer(t)
	s.TLS.Certificates = server.ServerConfig("h2", "http/1.1").Certificates
	c := openClient(t, ClientConfig{URL: s.URL, Token: "admin", TLS: identity.PinnedConfig(ca)})
	if _, err := c.Status(context.Background()); err != nil {
		t.Errorf("the right authority: got %v", err)
	}
	_, other := certificate(t, time.Now())
	c = openClient(t, ClientConfig{URL: s.URL, Token: "admin", TLS: identity.PinnedConfig(other)})
	_, err := c.Status(context.Background())
	var e *cluster.Error
	if !errors.As(err, &e) || e.Code != "tls_pin" || strings.Contains(e.Error(), "x509") {
		t.Errorf("another authority: got %v", err)
	}
}

// Logging in again does not fix an expired certificate, but correcting the clock might.
func TestClientDistinguishesExpiredAndForeignCertificates(t *testing.T) {
	node, ca := certificate(t, time.Now().Add(-60*24*time.Hour))
	s := newServer(t)
	s.TLS.Certificates = node.ServerConfig("h2", "http/1.1").Certificates
	c := openClient(t, ClientConfig{URL: s.URL, Token: "admin", TLS: identity.PinnedConfig(ca)})
	_, err := c.Status(context.Background())
	var e *cluster.Error
	if !errors.As(err, &e) || e.Code != "tls_expired" || e.Hint != "check the clock and the certificate: paas doctor" ||
		!strings.Contains(e.Reason, "to "+format.Minute(node.NotAfter())) {
		t.Errorf("got %#v", err)
	}
}
