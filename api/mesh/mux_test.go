package mesh

import (
	"encoding/binary"
	"log/slog"
	"net"
	"slices"
	"strings"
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

// writeRecorder keeps each write.
type writeRecorder struct {
	net.Conn
	writes []string
}

func (r *writeRecorder) Write(p []byte) (int, error) {
	r.writes = append(r.writes, string(p))
	return len(p), nil
}

func TestSmallFramesTakeOneWrite(t *testing.T) {
	header := func(kind byte, length int) string {
		return string(binary.BigEndian.AppendUint32([]byte{0, kind, 0, 0, 0, 0, 0, 1}, uint32(length)))
	}
	ping, empty, short := header(2, 7), header(muxTypeData, 0), header(muxTypeData, muxHeaderBytes)
	long, body := header(muxTypeData, maxJoinedBytes+1), strings.Repeat("x", maxJoinedBytes+1)
	var conn writeRecorder
	j := frameJoiner{muxConn: muxConn{&conn}}
	for _, p := range []string{ping, empty, short, short, long, body, ping} { // the first body looks like a header
		if n, err := j.Write([]byte(p)); n != len(p) || err != nil {
			t.Fatalf("wrote %d of %d bytes: %v", n, len(p), err)
		}
	}
	if want := []string{ping, empty, short + short, long, body, ping}; !slices.Equal(conn.writes, want) {
		t.Errorf("writes are %.30q, want %.30q", conn.writes, want)
	}
}
