package rest

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/labstack/echo/v4"

	"paas/identity"
	"paas/identity/identitytest"
	"paas/internal/testutil/memnet"
	"paas/internal/wait"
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

// serveHTTP2 returns the client of a server in a bubble. unplug silences the latest connection.
func serveHTTP2(t *testing.T, h http.Handler) (c *Client, unplug func()) {
	const address = "192.0.2.1:7443"
	var network memnet.Network
	l, err := network.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	ca, server := identitytest.Authority(t, "test"), &http.Server{Handler: h}
	l = tls.NewListener(l, identitytest.Node(t, ca, "aaaaaaaaaaaaaaaa", identity.RoleServer).ServerConfig("h2"))
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	var off *atomic.Bool
	c, err = NewClient(ClientConfig{URL: "https://" + address, TLS: identity.PinnedConfig(ca.CertificatePEM()),
		Dial: func(ctx context.Context) (net.Conn, error) {
			conn, err := network.Dial(ctx, "tcp", address)
			off = new(atomic.Bool)
			return unpluggedConn{conn, off}, err
		}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c, func() { off.Store(true) }
}

func TestAClientDropsTheConnectionOfASilentServer(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		c, unplug := serveHTTP2(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		if err := c.Send(t.Context(), Request{Path: StatusPath}); err != nil {
			t.Fatal(err)
		}
		unplug()
		for began := time.Now(); c.Send(t.Context(), Request{Path: StatusPath}) != nil; {
			if time.Since(began) > time.Minute {
				t.Fatal("the client still uses its first connection")
			}
		}
	})
}

// A build log has no heartbeat, and a compiler may print nothing for minutes.
func TestAStreamWithoutHeartbeatsMayPause(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e := echo.New()
		e.GET("/log", func(c echo.Context) error {
			return ServeStream(c, Text, func(ctx context.Context, w *StreamWriter) error {
				_, _ = io.WriteString(w, "compiling\n")
				_ = wait.Sleep(ctx, 5*time.Minute)
				_, err := io.WriteString(w, "done\n")
				return err
			})
		})
		c, _ := serveHTTP2(t, e)
		var log strings.Builder
		if err := c.CopyTo(t.Context(), Request{Path: "/log"}, &log); err != nil || log.String() != "compiling\ndone\n" {
			t.Errorf("got %q, %v", &log, err)
		}
	})
}
