package tcp

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"paas/cluster"
	"paas/internal/testutil/await"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// bench is a running Proxy on node "here". Each node's replica greets with the node's name, and echoes what it has
// read once the client stops sending.
type bench struct {
	*Proxy
	t *testing.T

	mu      sync.Mutex
	address string // of the last listener
	inUse   bool   // no port can be bound
	ill     cluster.NodeID
}

func newBench(t *testing.T, maxConns int) *bench {
	b := &bench{t: t}
	var replicas sync.WaitGroup
	b.Proxy = New(Config{Node: "here", Zone: "a", MaxConns: maxConns, Changed: func() {}, Logger: slog.New(slog.DiscardHandler),
		Listen: func(network, _ string) (net.Listener, error) {
			b.mu.Lock()
			defer b.mu.Unlock()
			if b.inUse {
				return nil, syscall.EADDRINUSE
			}
			l, err := net.Listen(network, "127.0.0.1:0")
			if err == nil {
				b.address = l.Addr().String()
			}
			return l, err
		},
		Dial: func(_ context.Context, node cluster.NodeID, _ cluster.AppName, _ int) (net.Conn, error) {
			b.mu.Lock()
			defer b.mu.Unlock()
			if node == b.ill {
				return nil, errors.New("no healthy replica")
			}
			return dialReplica(&replicas, string(node))
		}})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- b.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil || len(b.conns)+len(b.counts)+len(b.limiter.open)+len(b.listeners) > 0 {
			t.Errorf("after Run: %v, %v, %v, %v", err, b.conns, b.counts, b.listeners)
		}
		replicas.Wait()
	})
	await.True(t, "Run", func() bool { b.Proxy.mu.Lock(); defer b.Proxy.mu.Unlock(); return b.running })
	return b
}

func dialReplica(replicas *sync.WaitGroup, name string) (net.Conn, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	replicas.Go(func() {
		defer l.Close()
		if c, err := l.Accept(); err == nil {
			defer c.Close()
			_, _ = io.WriteString(c, name)
			all, _ := io.ReadAll(c)
			_, _ = c.Write(all)
		}
	})
	return net.Dial("tcp", l.Addr().String())
}

func route(allow string, nodes ...cluster.PortNode) cluster.PortRoute {
	return cluster.PortRoute{PublicPort: cluster.PublicPort{Public: 2222, Target: 22, Allow: []string{allow}}, App: "git", Nodes: nodes}
}

var here, near, away = cluster.PortNode{ID: "here", Zone: "a"}, cluster.PortNode{ID: "near", Zone: "a"}, cluster.PortNode{ID: "away"}

func (b *bench) set(routes ...cluster.PortRoute) { b.SetRoutes(routes) }

// open connects from a loopback address. It returns nil if the connection is reset immediately.
func (b *bench) open(from string) *net.TCPConn {
	b.mu.Lock()
	address := b.address
	b.mu.Unlock()
	conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}).Dial("tcp", address)
	if err != nil {
		return nil
	}
	b.t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	return conn.(*net.TCPConn)
}

// greeting returns the node that conn has reached, or "".
func greeting(conn *net.TCPConn) string {
	if conn == nil {
		return ""
	}
	name := make([]byte, 4)
	n, _ := io.ReadFull(conn, name)
	return string(name[:n])
}

func (b *bench) reach(from, want string) *net.TCPConn {
	b.t.Helper()
	conn := b.open(from)
	if got := greeting(conn); got != want {
		b.t.Fatalf("%s reached %q, want %q", from, got, want)
	}
	return conn
}

func (b *bench) wantEcho(conn *net.TCPConn) {
	b.t.Helper()
	sent := slices.Repeat([]byte("0123456789"), 10_000)
	_, err := conn.Write(sent)
	_ = conn.CloseWrite()
	if got, readErr := io.ReadAll(conn); err != nil || readErr != nil || !slices.Equal(got, sent) {
		b.t.Errorf("got %d of %d bytes after a half-close: %v, %v", len(got), len(sent), err, readErr)
	}
}

func (b *bench) wantReset(conn *net.TCPConn) {
	b.t.Helper()
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		b.t.Errorf("got %v, want a reset", err)
	}
}

func TestTheNearestHealthyNodeIsChosen(t *testing.T) {
	b := newBench(t, 100)
	b.ill = "here"
	b.set(route("127.0.0.0/8", away, here, near))
	b.wantEcho(b.reach("127.0.0.1", "near"))
	b.set(route("127.0.0.0/8", away, cluster.PortNode{ID: "near", Zone: "a", Down: true}))
	b.reach("127.0.0.1", "away")
}

func TestConnectionsEndWithTheirAllowance(t *testing.T) {
	b := newBench(t, 100)
	b.set(route("127.0.0.0/30", here))
	b.reach("127.0.0.9", "")
	stays, goes, last := b.reach("127.0.0.1", "here"), b.reach("127.0.0.2", "here"), b.reach("127.0.0.1", "here")
	b.set(route("127.0.0.1/32", near))
	b.wantReset(goes)
	b.wantEcho(stays)
	b.reach("127.0.0.2", "")
	b.set()
	b.wantReset(last)
}

func TestAPortThatPassesToAnotherAppDropsItsClients(t *testing.T) {
	b, r := newBench(t, 100), route("127.0.0.0/8", here)
	b.set(r)
	conn := b.reach("127.0.0.1", "here")
	r.App = "other"
	b.set(r)
	b.wantReset(conn)
}

func TestFailoverResetsTheClientsOfTheOldPrimary(t *testing.T) {
	b, r := newBench(t, 100), route("127.0.0.0/8", near)
	r.Database = true
	b.set(r)
	old := b.reach("127.0.0.1", "near")
	r.Nodes = []cluster.PortNode{away}
	b.set(r)
	b.wantReset(old)
	b.reach("127.0.0.1", "away")
}

func TestOneClientGetsAQuarterOfAnAppsConnections(t *testing.T) {
	b := newBench(t, 8)
	b.set(route("127.0.0.0/8", here))
	first := b.reach("127.0.0.1", "here")
	b.reach("127.0.0.1", "")
	for _, from := range []string{"127.0.0.2", "127.0.0.3", "127.0.0.4"} {
		b.reach(from, "here")
	}
	b.reach("127.0.0.5", "")
	b.wantEcho(first)
	await.True(t, "a free slot", func() bool { return greeting(b.open("127.0.0.5")) == "here" })
}

func TestAConnectionWakesAnAppAndWaitsForIt(t *testing.T) {
	b, r := newBench(t, 100), route("127.0.0.0/8")
	r.Sleeps = true
	b.set(r)
	conn := b.open("127.0.0.1")
	await.True(t, "a call", func() bool { return slices.Equal(b.Called(), []cluster.AppName{"git"}) })
	r.Nodes = []cluster.PortNode{here}
	b.set(r)
	if got := greeting(conn); got != "here" || len(b.Called()) != 1 {
		t.Errorf("reached %q, or does not keep the app awake", got)
	}
	b.wantEcho(conn)
	await.True(t, "no call", func() bool { return len(b.Called()) == 0 })
}

func TestAPortInUseIsReportedAndRetried(t *testing.T) {
	b := newBench(t, 100)
	b.inUse = true
	b.set(route("127.0.0.0/8", here))
	if got := b.Unbound(); got[2222] != syscall.EADDRINUSE.Error() {
		t.Errorf("unbound: %v", got)
	}
	b.mu.Lock()
	b.inUse = false
	b.mu.Unlock()
	await.True(t, "the port", func() bool { return b.Unbound() == nil })
	b.reach("127.0.0.1", "here")
}
