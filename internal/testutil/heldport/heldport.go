package heldport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"syscall"
	"testing"
)

// Ports come from a range below the one that Linux and Docker choose from.
const firstPort, portCount = 20000, 12000

// Address returns host:port of a TCP port that refuses connections until something listens there, and again afterwards.
// No other call returns that port until the test ends, in this process or in another one.
func Address(t testing.TB) string {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatalf("hold a port: %v", err)
		}
	}
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	must(err)
	t.Cleanup(func() { must(syscall.Close(fd)) })
	at := &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}
	for range 100 {
		at.Port = firstPort + rand.IntN(portCount)
		if err = syscall.Bind(fd, at); !errors.Is(err, syscall.EADDRINUSE) {
			break
		}
	}
	must(err)
	// Without this option, the bind above fails on a held port. With it, a listener that names the port can share it.
	must(syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	return fmt.Sprintf("127.0.0.1:%d", at.Port)
}

// Server is httptest.NewServer on a held port, which refuses connections once the caller closes
// the server.
func Server(t testing.TB, h http.Handler) *httptest.Server {
	t.Helper()
	l, err := net.Listen("tcp", Address(t))
	if err != nil {
		t.Fatal(err)
	}
	s := &httptest.Server{Listener: l, Config: &http.Server{Handler: h}}
	s.Start()
	return s
}
