package rest

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"paas/identity"
	"paas/identity/identitytest"
	"paas/scripts/memnet"
)

// unpluggedConn sends nothing once its host has lost power.
type unpluggedConn struct {
	net.Conn
	off *atomic.Bool
}

func (c unpluggedConn) Write(p []byte) (int, error) {
	if c.off.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func TestAClientDropsTheConnectionOfASilentServer(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const address = "192.0.2.1:7443"
		var network memnet.Network
		l, err := network.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		ca := identitytest.Authority(t, "test")
		server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
		go func() {
			_ = server.Serve(tls.NewListener(l, identitytest.Node(t, ca, "aaaaaaaaaaaaaaaa", identity.RoleServer).ServerConfig("h2")))
		}()
		defer server.Close()
		var off *atomic.Bool
		c, err := NewClient(ClientConfig{URL: "https://" + address, TLS: identity.PinnedConfig(ca.CertificatePEM()),
			Dial: func(ctx context.Context) (net.Conn, error) {
				conn, err := network.Dial(ctx, "tcp", address)
				off = new(atomic.Bool)
				return unpluggedConn{conn, off}, err
			}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if err := c.Send(t.Context(), Request{Path: StatusPath}); err != nil {
			t.Fatal(err)
		}
		off.Store(true)
		for began := time.Now(); c.Send(t.Context(), Request{Path: StatusPath}) != nil; {
			if time.Since(began) > time.Minute {
				t.Fatal("the client still uses its first connection")
			}
		}
	})
}
