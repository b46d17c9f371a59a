package server

import (
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"paas/identity"
	"paas/internal/testutil/fixture"
	"paas/server/control"
	"paas/store/command"
)

// TestCertificateIsRenewed: at two thirds of its life, and in the file too, so that
// the next start has it.
func TestCertificateIsRenewed(t *testing.T) {
	l := layout{t.TempDir()}
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		trust, err := openTrust(l, "localhost", sans{}, began)
		if err != nil {
			t.Fatal(err)
		}
		s := &Server{Plane: &control.Plane{Log: slog.New(slog.DiscardHandler)}, layout: l, trust: trust}
		s.node.Store(trust.node)
		stop := fixture.Start(t, s.renew)
		time.Sleep(19 * 24 * time.Hour)
		if s.Node() != trust.node {
			t.Errorf("renewed after 19 of 30 days")
		}
		for range 3 { // each is renewed by the same rule
			time.Sleep(21 * 24 * time.Hour)
			if left := time.Until(s.Node().NotAfter()); left < 9*24*time.Hour {
				t.Errorf("after %s the certificate is good for %s", time.Since(began), left)
			}
		}
		saved, err := identity.LoadNode(l.node())
		if err != nil || !saved.NotAfter().Equal(s.Node().NotAfter()) || saved.ID != trust.node.ID {
			t.Errorf("saved: %v until %s, want %s: %v", saved, saved.NotAfter(), s.Node().NotAfter(), err)
		}
		stop()
	})
}

func TestCertificatesFromAClockThatWasAheadHaveNoLastingEffect(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h, ahead := makeHost(t, nil), time.Now().AddDate(0, 0, 40)
		created, err := OpenTrust(h.dir, []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback}, ahead)
		if err != nil {
			t.Fatal(err)
		}
		h.start()
		h.login()

		h.server.SetNode(created.Node()) // as if it were renewed while the server runs
		time.Sleep(RenewCheck + time.Second)
		agent, err := created.Authority().NewNode("0123456789abcdef", identity.RoleAgent, nil, ahead)
		if err != nil || !agent.NeedsRenewal(time.Now()) {
			t.Fatalf("an agent would keep its certificate: %v", err)
		}
		for _, n := range []*identity.Node{h.server.Node(), agent} {
			c := n.ServerConfig()
			if _, err := c.Certificates[0].Leaf.Verify(x509.VerifyOptions{Roots: c.ClientCAs}); err != nil {
				t.Errorf("%s: %v", n, err)
			}
		}

		_, err = h.server.Store.Propose(t.Context(),
			command.AcquireLock{By: command.By{Actor: "paas", At: ahead}, Name: "order", Holder: "dead", TTL: time.Minute})
		if err = errors.Join(err, h.session().Lock(t.Context(), "order", "alive", time.Minute)); err != nil {
			t.Errorf("the lock of an order: %v", err)
		}
	})
}
