package mesh

import (
	"log/slog"
	"net"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/yamux"
)

// slowClose blocks in Close, as TLS does while it sends its last alert to a peer that is gone.
type slowClose struct {
	net.Conn
	release chan struct{}
}

func (c slowClose) Close() error {
	<-c.release
	return c.Conn.Close()
}

func TestMuxEndsWithoutWaitingForTheConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer far.Close()
		release := make(chan struct{})
		conn := muxConn{slowClose{near, release}}
		mux, err := yamux.Client(conn, yamuxConfig(slog.New(slog.DiscardHandler)))
		if err != nil {
			t.Fatal(err)
		}
		closed := make(chan error, 1)
		go func() { closed <- mux.Close() }() // as after a failed ping
		synctest.Wait()
		if len(closed) == 0 {
			t.Error("the session is still closing, so the readers of its streams would spin")
		}
		close(release)
		conn.shutDown(mux)
		if _, err := far.Write([]byte{0}); err == nil {
			t.Error("the connection is still open")
		}
	})
}
