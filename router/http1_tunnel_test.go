package router

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime/pprof"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/router/certs/certstest"
	"paas/router/socket"
)

const upgradeFields = "Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n"

// acceptUpgrade routes a.localhost to a replica that accepts one upgrade, and sends "welcome" with its head.
func acceptUpgrade(t *testing.T, r *running) <-chan net.Conn {
	accepted := make(chan net.Conn, 1)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		c, _, _ := http.NewResponseController(w).Hijack()
		_, _ = io.WriteString(c, "HTTP/1.1 101 Switching Protocols\r\n"+upgradeFields+"welcome")
		accepted <- c
	})))))
	return accepted
}

func resetConn(c net.Conn) {
	_ = c.(*net.TCPConn).SetLinger(0)
	_ = c.Close()
}

// quietTunnel returns both ends of a parked tunnel. Each end has sent bytes together with its head.
func quietTunnel(t *testing.T, r *running, proxyHeader string) (client *tls.Conn, replica net.Conn) {
	accepted := acceptUpgrade(t, r)
	c := fixture.Dial(t, r.HTTPSAddr().String())
	_, _ = io.WriteString(c, proxyHeader)
	client = tls.Client(c, r.tls("a.localhost"))
	_ = client.SetDeadline(time.Now().Add(time.Minute))
	_, _ = io.WriteString(client, "GET /chat HTTP/1.1\r\nHost: a.localhost\r\n"+upgradeFields+"hello")
	in := bufio.NewReader(client)
	readResponse(t, in)
	wantBytes(t, in, "welcome")
	replica = <-accepted
	t.Cleanup(func() { _ = replica.Close() })
	_ = replica.SetDeadline(time.Now().Add(time.Minute))
	wantBytes(t, replica, "hello")
	awaitParked(t)
	return client, replica
}

func awaitParked(t *testing.T) {
	t.Helper()
	await.True(t, "the tunnel to have no goroutine", func() bool {
		var stacks strings.Builder
		_ = pprof.Lookup("goroutine").WriteTo(&stacks, 1)
		return !strings.Contains(stacks.String(), "(*direction)")
	})
}

func wantBytes(t *testing.T, from io.Reader, want string) {
	t.Helper()
	got := make([]byte, len(want))
	if n, err := io.ReadFull(from, got); string(got) != want {
		t.Fatalf("read %d bytes, %.20q, want %.20q: %v", n, got, want, err)
	}
}

func wantEnd(t *testing.T, from io.Reader) {
	t.Helper()
	if rest, err := io.ReadAll(from); err != nil || len(rest) > 0 {
		t.Fatalf("read %q, %v, want the end", rest, err)
	}
}

func TestAQuietTunnelWakesForDataAndForEachEnd(t *testing.T) {
	for _, proxyHeader := range []string{"", "PROXY TCP4 198.51.100.7 127.0.0.1 4711 443\r\n"} {
		r := start(t, certstest.NewStore(t), trusting("127.0.0.1"))
		client, replica := quietTunnel(t, r, proxyHeader)
		large := strings.Repeat("0123456", 100_000)
		go func() { _, _ = io.WriteString(client, large); _ = client.CloseWrite() }()
		wantBytes(t, replica, large)
		wantEnd(t, replica)
		awaitParked(t)
		go func() { _, _ = io.WriteString(replica, large); _ = replica.Close() }()
		wantBytes(t, client, large)
		wantEnd(t, client)
		r.rest(t)
		if log := fmt.Sprint(r.Requests()); strings.Count(log, "GET /chat 101") != 1 || r.longLived.Load() != 0 {
			t.Errorf("%d connections are counted, and the log is %s", r.longLived.Load(), log)
		}
	}
}

func TestShutdownEndsAQuietTunnel(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	client, replica := quietTunnel(t, r, "")
	_ = r.stop()
	wantEnd(t, client.NetConn()) // without a close_notify, which could block
	wantEnd(t, replica)
}

func TestAClientsResetEndsBothDirectionsOfAQuietTunnel(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	client, replica := quietTunnel(t, r, "")
	resetConn(client.NetConn())
	r.rest(t)
	wantEnd(t, replica)
}

// A closed socket would respond to the client's next message with a reset, and drop what it has yet to send.
func TestAClientMayStillSendAfterItsReplicaResets(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	client, replica := quietTunnel(t, r, "")
	resetConn(replica)
	wantEnd(t, client.NetConn())
	for range 3 {
		awaitParked(t)
		if _, err := io.WriteString(client, "ping"); err != nil {
			t.Fatal(err)
		}
	}
	_ = client.Close()
	r.rest(t)
}

func TestAFailedWriteLeavesTheOtherDirectionALimitedTime(t *testing.T) {
	for leaves := range 2 {
		synctest.Test(t, func(t *testing.T) {
			client, front := net.Pipe()
			replica, back := net.Pipe()
			s := &http1Conn{r: &Router{clock: socket.NewSweeper()}, conn: front}
			tun := &tunnel{client: s}
			tun.up = direction{tunnel: tun, from: s.r.poller.NewReader(front), to: back}
			tun.down = direction{tunnel: tun, from: s.r.poller.NewReader(back), to: front}
			tun.open.Store(3) // one too many, because there is no exchange to finish
			s.progress.waitOn(tun)
			go tun.up.run()
			go tun.down.run()
			ends := []net.Conn{client, replica}
			gone, slow := ends[leaves], ends[1-leaves]
			_, _ = io.WriteString(gone, "goodbye, and more")
			_ = gone.Close()
			_, _ = io.WriteString(slow, "ping")
			synctest.Wait()
			s.Check(tunnelDrainTime - 1)
			_ = slow.SetDeadline(time.Now().Add(time.Second))
			wantBytes(t, slow, "goodbye")
			s.Check(tunnelDrainTime)
			synctest.Wait()
			if tun.open.Load() != 1 {
				t.Error("the tunnel outlives its limit")
			}
		})
	}
}
