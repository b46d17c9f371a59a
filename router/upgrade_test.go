package router

import (
	"bytes"
	"encoding/binary"
	"io"
	"net/http"
	"slices"
	"testing"

	"github.com/coder/websocket"

	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

// TestWebSocketsOverHTTP2: browsers open them on the connection that they have. The app sees an
// ordinary upgrade.
func TestWebSocketsOverHTTP2(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		c, err := websocket.Accept(w, req, &websocket.AcceptOptions{Subprotocols: []string{"echo"}})
		if err != nil {
			return
		}
		c.SetReadLimit(1 << 20)
		for {
			kind, p, err := c.Read(req.Context())
			if err != nil || c.Write(req.Context(), kind, p) != nil {
				return
			}
		}
	})))))
	a := r.abuser(t)
	head := slices.Concat(h2Field(":method", "CONNECT"), h2Field(":protocol", "websocket"), h2Field(":scheme", "https"),
		h2Field(":authority", "a.localhost"),
		h2Field(":path", "/chat"), h2Field("sec-websocket-version", "13"), h2Field("sec-websocket-protocol",
			"echo"), h2Field("origin", "https://a.localhost"))
	_, _ = a.conn.Write(h2Frame(h2Headers, h2EndHeaders, 1, head))
	if kind, block := a.next(); kind != h2Headers || bytes.IndexByte(block[:2], 0x88) < 0 ||
		!bytes.Contains(block, []byte("echo")) || bytes.Contains(block, []byte("sec-websocket-accept")) {
		t.Fatalf("answered by frame %d, %q", kind, block)
	}
	await.True(t, "the socket to count", func() bool { return r.load("a-1") == 1 })
	for _, n := range []int{5, 100, 60000} { // masked with zeros, as text
		text := bytes.Repeat([]byte("x"), n)
		frame, answer := append([]byte{0x81, 0x80 | 127}, binary.BigEndian.AppendUint64(nil, uint64(n))...), []byte{}
		frame = append(append(frame, 0, 0, 0, 0), text...)
		for part := range slices.Chunk(frame, 16000) {
			_, _ = a.conn.Write(h2Frame(h2Data, 0, 1, part))
		}
		for !bytes.HasSuffix(answer, text) {
			kind, p := a.next()
			if kind != h2Data {
				t.Fatalf("%d bytes: frame %d", n, kind)
			}
			answer = append(answer, p...)
		}
		_, _ = a.conn.Write(h2Frame(8, 0, 0, binary.BigEndian.AppendUint32(nil, uint32(len(answer))))) // the window opens again
		_, _ = a.conn.Write(h2Frame(8, 0, 1, binary.BigEndian.AppendUint32(nil, uint32(len(answer)))))
	}
	_, _ = a.conn.Write(h2Frame(h2Reset, 0, 1, []byte{0, 0, 0, 8}))
	await.True(t, "the replica to be free", func() bool { return r.load("a-1") == 0 })
}

// next returns the next frame of stream 1, or a goodbye.
func (a *abuser) next() (kind byte, payload []byte) {
	head := make([]byte, 9)
	for {
		if _, err := io.ReadFull(a.conn, head); err != nil {
			return h2GoAway, nil
		}
		payload = make([]byte, int(head[0])<<16|int(head[1])<<8|int(head[2]))
		_, _ = io.ReadFull(a.conn, payload)
		if head[3] == h2GoAway || binary.BigEndian.Uint32(head[5:]) == 1 && head[3] != 8 {
			return head[3], payload
		}
	}
}

func TestAnHTTP2WebSocketEndsWhenItsReplicaResets(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	accepted := acceptUpgrade(t, r)
	a := r.abuser(t)
	_, _ = a.conn.Write(h2Frame(h2Headers, h2EndHeaders, 1, slices.Concat(h2Field(":method", "CONNECT"),
		h2Field(":protocol", "websocket"), h2Field(":scheme", "https"), h2Field(":authority", "a.localhost"), h2Field(":path", "/"))))
	a.next() // the head
	if _, data := a.next(); string(data) != "welcome" {
		t.Fatalf("got %q", data)
	}
	resetConn(<-accepted)
	if kind, data := a.next(); kind != h2Data || len(data) > 0 {
		t.Fatalf("got frame %d, %q, want the end of the stream", kind, data)
	}
	if kind, _ := a.next(); kind != h2Reset {
		t.Errorf("got frame %d, want a reset that stops the client's half", kind)
	}
}
