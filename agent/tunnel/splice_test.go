package tunnel

import (
	"io"
	"net"
	"testing"

	"golang.org/x/sys/unix"

	"paas/identity"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
)

// An app that refuses an upload responds and closes without reading the rest, which resets its connection.
func TestAResponseBeforeAResetReachesTheRouter(t *testing.T) {
	const response, rounds = "413 Content Too Large", 50
	e := newTwoEnds(t, identity.RoleServer, rounds)
	up := e.replica("a-1", listenAs(t, func(c *net.TCPConn) {
		_, _ = io.CopyN(io.Discard, c, 100_000)
		_, _ = io.WriteString(c, response)
	}))
	body := make([]byte, 32<<10)
	for round := range rounds {
		conn, err := e.Upstream(t.Context(), up)
		if err != nil {
			t.Fatal(err)
		}
		refused := make(chan error, 1)
		go func() {
			var err error
			for err == nil {
				_, err = conn.Write(body)
			}
			refused <- err
		}()
		got, _ := io.ReadAll(conn)
		await.Receive(t, "the end of the upload", refused)
		_ = conn.Close()
		if string(got) != response {
			t.Fatalf("round %d: got %q", round, got)
		}
	}
}

func TestOnlyAResetBeforeTheEndBreaksAResponse(t *testing.T) {
	for name, complete := range map[string]bool{"reset after the FIN": true, "reset that a write has reported": false} {
		t.Run(name, func(t *testing.T) {
			const response = "200 OK"
			app := &containerWriter{Conn: fixture.Dial(t, listenAs(t, func(c *net.TCPConn) {
				_, _ = c.Read(make([]byte, 1))
				_, _ = io.WriteString(c, response)
				if complete {
					_ = c.CloseWrite()
				}
				reset(c)
			})).(*net.TCPConn)}
			_, _ = io.WriteString(app, "?")
			await.True(t, "the reset arrives", func() bool { return tcpInfo(app.Conn).State == unix.BPF_TCP_CLOSE })
			if !complete {
				_, _ = io.WriteString(app, "more")
			}
			if got, err := io.ReadAll(app); string(got) != response || err != nil || app.wasReset() == complete {
				t.Errorf("read %q, %v; wasReset is %v", got, err, app.wasReset())
			}
		})
	}
}
