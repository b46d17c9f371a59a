package servertest

import (
	"context"
	"crypto/tls"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paas/internal/testutil/memnet"
	"paas/server"
)

// memory is the network of the running bubble, or nil outside one.
var memory atomic.Pointer[memnet.Network]

// InBubble runs a test with fake time, in which hosts and their clients use an in-memory network. Time stands still
// while a goroutine waits on a real socket, so tests with a git client, a registry or an httptest.Server cannot use it.
// The test must not be parallel; see memnet.Test.
func InBubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	memory.Store(new(memnet.Network))
	defer memory.Store(nil)
	memnet.Test(t, test)
}

// RunInBubble is t.Run with InBubble.
func RunInBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { InBubble(t, test) })
}

// InMemory returns c with the network of the running bubble, if there is one.
func InMemory(c server.Config) server.Config {
	if n := memory.Load(); n != nil {
		c.Overrides.Listen, c.Overrides.Dial, c.Overrides.Channels = n.Listen, n.Dial, n.Dial
	}
	return c
}

// ListenInMemory opens a listener on the network of the running bubble.
func ListenInMemory(address string) (net.Listener, error) {
	return memory.Load().Listen("tcp", address)
}

// Dial connects to a host, inside or outside a bubble.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if n := memory.Load(); n != nil {
		return n.Dial(ctx, network, address)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

// DialTLS is Dial with a completed TLS handshake.
func DialTLS(ctx context.Context, address string, config *tls.Config) (*tls.Conn, error) {
	raw, err := Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(raw, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close() // the handshake's error matters
		return nil, err
	}
	return conn, nil
}

// PassTime advances the fake time, and waits for what that has caused.
func PassTime(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
