package carrier

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"
)

// TestMain is also the carrier.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "carry" {
		if Serve(os.Stdin) != nil {
			os.Exit(1)
		}
		return
	}
	m.Run()
}

func newClient(t *testing.T) *Client {
	c := NewClient([]string{os.Args[0], "carry"})
	t.Cleanup(c.Close)
	return c
}

// connection returns both ends of a TCP connection.
func connection(t *testing.T) (a, b *net.TCPConn) {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if a, err = net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr)); err == nil {
		b, err = l.AcceptTCP()
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []*net.TCPConn{a, b} {
		_ = c.SetDeadline(time.Now().Add(time.Minute))
		t.Cleanup(func() { _ = c.Close() })
	}
	return a, b
}

// carried returns the outer ends of two connections that c carries.
func carried(t *testing.T, c *Client, o Order) (container, other *net.TCPConn) {
	t.Helper()
	container, a := connection(t)
	other, b := connection(t)
	if err := errors.Join(c.Carry(o, a, b), a.Close(), b.Close()); err != nil {
		t.Fatal(err)
	}
	return container, other
}

// sends demands that to gets the message and then its end.
func sends(t *testing.T, from, to *net.TCPConn, message []byte) {
	t.Helper()
	go func() {
		_, _ = from.Write(message)
		_ = from.CloseWrite()
	}()
	if got, err := io.ReadAll(to); err != nil || !bytes.Equal(got, message) {
		t.Fatalf("%d of %d bytes came: %v", len(got), len(message), err)
	}
}

func isReset(t *testing.T, c *net.TCPConn) {
	t.Helper()
	if got, err := io.ReadAll(c); len(got) > 0 || !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %q and %v, want a reset", got, err)
	}
}

func TestConnectionsOutliveTheAgent(t *testing.T) {
	c := newClient(t)
	app, db := carried(t, c, Order{MaxConns: 1})
	c.Close()
	large := make([]byte, 8<<20)
	_, _ = rand.Read(large)
	sends(t, app, db, large)
	sends(t, db, app, []byte("an answer after the question's end"))
	app, db = carried(t, c, Order{MaxConns: 1})
	sends(t, app, db, []byte("through the next carrier"))
}

func TestAnAppUsesUpOnlyItsOwnConnections(t *testing.T) {
	c := newClient(t)
	first, db := carried(t, c, Order{App: "blog", MaxConns: 1})
	second, _ := carried(t, c, Order{App: "blog", MaxConns: 1})
	isReset(t, second)
	shop, other := carried(t, c, Order{App: "shop", MaxConns: 1})
	sends(t, shop, other, []byte("hello"))
	reset(db)
	isReset(t, first)
}

func TestBytesBetweenHostsAreSecret(t *testing.T) {
	secret, password := bytes.Repeat([]byte{1}, SecretBytes), []byte("the password")
	between := func(far []byte) (app, db *net.TCPConn, seen <-chan []byte) {
		app, out := carried(t, newClient(t), Order{MaxConns: 1, Secret: secret})
		db, in := carried(t, newClient(t), Order{MaxConns: 1, Secret: far, Inbound: true})
		wire := make(chan []byte, 1)
		go func() { _, _ = io.Copy(out, in) }()
		go func() {
			all, _ := io.ReadAll(io.TeeReader(out, in))
			_ = in.Close()
			wire <- all
		}()
		return app, db, wire
	}
	app, db, wire := between(secret)
	sends(t, db, app, []byte("a server may speak first"))
	sends(t, app, db, password)
	if seen := <-wire; len(seen) == 0 || bytes.Contains(seen, password) {
		t.Errorf("on the wire: %q", seen)
	}
	app, db, _ = between(make([]byte, SecretBytes))
	isReset(t, app)
	isReset(t, db)
}

func TestCutEndsOnlyItsRoute(t *testing.T) {
	c := newClient(t)
	former, _ := carried(t, c, Order{MaxConns: 2, Route: "db@1"})
	app, db := carried(t, c, Order{MaxConns: 2, Route: "db@2"})
	c.Cut("db@1")
	isReset(t, former)
	sends(t, app, db, []byte("hello"))
}
