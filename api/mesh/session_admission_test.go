package mesh

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"paas/identity"
	"paas/identity/identitytest"
	"paas/internal/testutil/fixture"
	"paas/internal/testutil/memnet"
)

func TestAdmissionSkipsClientsThatHungUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAdmission()
		for range 2 * maxTurns { // neither kind of client keeps its turn
			near, far := net.Pipe()
			if err := a.await(t.Context(), near, 1000); err != nil {
				t.Errorf("a waiting client: %v", err)
			}
			_ = far.Close()
			if err := a.await(t.Context(), near, 1000); !errors.Is(err, errHungUp) {
				t.Errorf("a client that hung up: %v", err)
			}
		}
	})
}

func TestOverloadedPortRefusesOnlySessions(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const nodes = 1000
		var network memnet.Network
		l, err := network.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		node := identitytest.Node(t, identitytest.Authority(t, "test"), "00000000000000aa", identity.RoleServer)
		p := NewPort(PortConfig{Listener: l, Node: func() *identity.Node { return node }, Nodes: func() int { return nodes },
			Logger: slog.New(slog.DiscardHandler),
			Protocols: []Protocol{{ALPN: []string{ALPNSession, ALPNRelay, ALPNRaft}, Serve: func(conn *tls.Conn, _ Peer) {
				_, _ = conn.Write([]byte{1})
				_ = conn.Close()
			}}}})
		t.Cleanup(p.Wait)
		fixture.Start(t, p.Accept)
		served := func(alpn string) bool {
			raw, err := network.Dial(t.Context(), "tcp", l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer raw.Close()
			n, _ := tls.Client(raw, node.NodeConfig(node.ID, alpn)).Read(make([]byte, 1))
			return n == 1
		}
		for range maxTurns {
			p.admission.turns <- struct{}{}
		}
		for alpn, want := range map[string]bool{ALPNSession: false, ALPNRelay: false, ALPNRaft: true} {
			if began := time.Now(); served(alpn) != want || time.Since(began) >= DialTimeout(nodes) {
				t.Errorf("%s ended after %s, want served: %t", alpn, time.Since(began), want)
			}
		}
		time.AfterFunc(DialTimeout(nodes)/4, func() { <-p.admission.turns })
		if !served(ALPNSession) || !served(ALPNRelay) {
			t.Error("a session was refused although a turn became free")
		}
		synctest.Wait()
		if len(p.admission.pending.waiting) > 0 {
			t.Error("finished handshakes are still pending")
		}
	})
}
