package server_test

import (
	"crypto/x509"
	"errors"
	"net"
	"testing"
	"time"

	"paas/identity"
	"paas/server"
	"paas/server/servertest"
	"paas/store/command"
)

func TestCertificatesFromAClockThatWasAheadHaveNoLastingEffect(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h, ahead := servertest.MakeHost(t, nil), time.Now().AddDate(0, 0, 40)
		created, err := server.OpenTrust(h.Dir, []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback}, ahead)
		if err != nil {
			t.Fatal(err)
		}
		h.Start()
		h.Login()

		h.Server.SetNode(created.Node()) // as if it were renewed while the server runs
		servertest.PassTime(server.RenewCheck + time.Second)
		agent, err := created.Authority().NewNode("0123456789abcdef", identity.RoleAgent, nil, ahead)
		if err != nil || !agent.NeedsRenewal(time.Now()) {
			t.Fatalf("an agent would keep its certificate: %v", err)
		}
		for _, n := range []*identity.Node{h.Server.Node(), agent} {
			c := n.ServerConfig()
			if _, err := c.Certificates[0].Leaf.Verify(x509.VerifyOptions{Roots: c.ClientCAs}); err != nil {
				t.Errorf("%s: %v", n, err)
			}
		}

		_, err = h.Server.Store.Propose(t.Context(),
			command.AcquireLock{By: command.By{Actor: "paas", At: ahead}, Name: "order", Holder: "dead", TTL: time.Minute})
		if err = errors.Join(err, h.Session().Lock(t.Context(), "order", "alive", time.Minute)); err != nil {
			t.Errorf("the lock of an order: %v", err)
		}
	})
}
