package server

import (
	"context"
	"crypto/tls"
	"net"
	"sync/atomic"
	"testing"

	"paas/internal/testutil/memnet"
)

// memory is the network of the running bubble, or nil outside one.
var memory atomic.Pointer[memnet.Network]

// inBubble runs a test with fake time, in which hosts and their clients use an in-memory network. Time stands still
// while a goroutine waits on a real socket, so tests with a git client, a registry or an httptest.Server cannot use it.
// The test must not be parallel; see memnet.Test.
func inBubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	memory.Store(new(memnet.Network))
	defer memory.Store(nil)
	memnet.Test(t, test)
}

// runInBubble is t.Run with inBubble.
func runInBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { inBubble(t, test) })
}

// inMemory returns c with the network of the running bubble, if there is one.
func inMemory(c Config) Config {
	if n := memory.Load(); n != nil {
		c.Overrides.Listen, c.Overrides.Dial = n.Listen, n.Dial
	}
	return c
}

// listenInMemory opens a listener on the network of the running bubble.
func listenInMemory(address string) (net.Listener, error) {
	return memory.Load().Listen("tcp", address)
}

// dial connects to a host, inside or outside a bubble.
func dial(ctx context.Context, network, address string) (net.Conn, error) {
	if n := memory.Load(); n != nil {
		return n.Dial(ctx, network, address)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func dialTLS(ctx context.Context, address string, config *tls.Config) (*tls.Conn, error) {
	raw, err := dial(ctx, "tcp", address)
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
