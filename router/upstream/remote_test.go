package upstream

import (
	"context"
	"errors"
	"net"
	"testing"

	"paas/internal/testutil/await"
	"paas/router/socket"
)

func TestALostHostWakesAParkedReader(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	n := &remote{conns: map[*remoteConn]struct{}{}, dials: map[*remoteConn]context.CancelFunc{}}
	c, err := n.dial(t.Context(), func(context.Context) (net.Conn, error) { return net.Dial("tcp", l.Addr().String()) })
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	r, p := new(socket.Poller).NewReader(c), make([]byte, 1)
	defer r.Close()
	if _, err := r.Read(p); !errors.Is(err, socket.ErrQuiet) {
		t.Fatal(err)
	}
	woken := make(chan error, 1)
	r.Park(func() { _, err := r.Read(p); woken <- err })
	n.cut()
	await.True(t, "the reader to wake", func() bool { return len(woken) > 0 })
	if err := <-woken; !errors.Is(err, errHostLost) {
		t.Error(err)
	}
}
