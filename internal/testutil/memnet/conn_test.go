package memnet

import (
	"errors"
	"net"
	"syscall"
	"testing"

	"golang.org/x/net/nettest"
)

func TestConnBehavesLikeANetConn(t *testing.T) {
	nettest.TestConn(t, func() (a, b net.Conn, stop func(), err error) {
		a, b = pipe(parseAddr("127.0.0.1:1"), parseAddr("127.0.0.1:2"))
		return a, b, func() { _, _ = a.Close(), b.Close() }, nil
	})
}

func TestClosedListenerRefusesAndFreesItsAddress(t *testing.T) {
	var n Network
	const address = "127.0.0.1:7443"
	l, err := n.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Listen("tcp", address); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("a second Listen returned %v", err)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Dial(t.Context(), "tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("Dial returned %v", err)
	}
	if _, err := n.Listen("tcp", address); err != nil {
		t.Error(err)
	}
}
