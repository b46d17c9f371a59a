package socket

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"paas/internal/testutil/fixture"
	"paas/router/wire"
)

// connPair returns both ends of a connection, the first one as a socket.
func connPair(t *testing.T) (*Conn, *net.TCPConn) {
	t.Helper()
	l := fixture.Listen(t)
	near := fixture.Dial(t, l.Addr().String())
	far, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = near.Close(), far.Close() })
	return Wrap(near).(*Conn), far.(*net.TCPConn)
}

// TestRoundTripReadsTheResponse also sends a request that is larger than the kernel takes at once.
func TestRoundTripReadsTheResponse(t *testing.T) {
	near, far := connPair(t)
	for _, size := range []int{1, 4 << 10, 16 << 20, 1} {
		request := bytes.Repeat([]byte("r"), size)
		go func() {
			got, err := io.ReadAll(io.LimitReader(far, int64(size)))
			if err == nil && bytes.Equal(got, request) {
				_, _ = far.Write([]byte("answer"))
			} else {
				_, _ = far.Write([]byte("wrong"))
			}
		}()
		p, n, err := near.RoundTrip(request, new(wire.BufferPool))
		if string(p[:n]) != "answer" || err != nil {
			t.Fatalf("%d bytes: got %q, %v", size, p[:n], err)
		}
	}
}

// Bytes that arrived before the request would be taken for its response.
func TestRoundTripSendsOnlyWhenIdle(t *testing.T) {
	for name, disturb := range map[string]func(far *net.TCPConn) error{
		"spoke":  func(far *net.TCPConn) error { _, err := far.Write([]byte("x")); return err },
		"closed": (*net.TCPConn).CloseWrite,
	} {
		near, far := connPair(t)
		if err := disturb(far); err != nil {
			t.Fatal(err)
		}
		for IsIdle(uintptr(FD(near))) { // until the byte has arrived
		}
		if _, n, err := near.RoundTrip([]byte("request"), new(wire.BufferPool)); n != 0 || !errors.Is(err, ErrNotIdle) {
			t.Errorf("%s: got %d bytes, %v", name, n, err)
		}
		_ = near.Close()
		if got, _ := io.ReadAll(far); len(got) > 0 {
			t.Errorf("%s: %q was sent", name, got)
		}
	}
}

func TestRoundTripEndsOnDeadlineAndClose(t *testing.T) {
	near, far := connPair(t)
	var p [16]byte
	_ = near.SetDeadline(time.Now().Add(time.Millisecond))
	if _, _, err := near.RoundTrip([]byte("request"), new(wire.BufferPool)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("after the deadline: %v", err)
	}
	_ = near.SetDeadline(time.Time{})
	_ = far.Close()
	if _, err := near.Read(p[:]); err == nil {
		t.Error("a read from a closed connection succeeded")
	}
	_ = near.Close()
	if _, _, err := near.RoundTrip([]byte("request"), new(wire.BufferPool)); !errors.Is(err, net.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}
