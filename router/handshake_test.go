package router

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/router/certs/certstest"
	"paas/router/socket"
)

// The client sends its hello after 4 s, and the certificate never comes.
func TestHandshakesGetMoreTimeOnlyIfTheQueueWasFull(t *testing.T) {
	for queued, want := range map[time.Duration]time.Duration{0: 10 * time.Second, 15 * time.Second: 30 * time.Second, time.Hour: 30 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			q := &handshakeQueue{limit: 1, slots: make(chan struct{}, 1)}
			q.slots <- struct{}{}
			defer time.AfterFunc(queued, func() { <-q.slots }).Stop()
			near, far := net.Pipe()
			defer near.Close()
			time.AfterFunc(4*time.Second, func() { _ = tls.Client(far, &tls.Config{ServerName: "a.localhost"}).Handshake() })
			config := &tls.Config{GetConfigForClient: q.wait, GetCertificate: func(h *tls.ClientHelloInfo) (*tls.Certificate, error) {
				if len(q.slots) > 0 {
					t.Error("a handshake that waits for its certificate blocks the queue")
				}
				<-h.Context().Done()
				return nil, io.EOF
			}}
			began := time.Now()
			if err := q.complete(t.Context(), tls.Server(near, config), 10*time.Second); err == nil || time.Since(began) != want {
				t.Errorf("queued for %v: %v after %v, want an error after %v", queued, err, time.Since(began), want)
			}
		})
	}
}

func TestASilentClientGetsNoMoreTimeFromAFullQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q handshakeQueue
		time.AfterFunc(time.Second, func() { q.delayed.Add(1) })
		near, _ := net.Pipe()
		began := time.Now()
		if err := handshakeThrough(t, &q, near); err == nil || time.Since(began) != 10*time.Second {
			t.Errorf("%v after %v, want an error after 10 s", err, time.Since(began))
		}
	})
}

func handshakeThrough(t *testing.T, q *handshakeQueue, c net.Conn) error {
	defer c.Close()
	return q.complete(t.Context(), tls.Server(c, &tls.Config{GetConfigForClient: q.wait}), 10*time.Second)
}

func sendHello(c net.Conn) { _ = tls.Client(c, &tls.Config{ServerName: "a.localhost"}).Handshake() }

func TestHandshakesBeyondTheQueuesLimitAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := &handshakeQueue{limit: 2} // no slot is ever free
		results := make(chan error, 3)
		for range 3 {
			near, far := net.Pipe()
			go sendHello(far)
			go func() { results <- handshakeThrough(t, q, near) }()
		}
		for i := range 3 {
			if err := <-results; errors.Is(err, errHandshakeQueueFull) != (i == 0) {
				t.Errorf("result %d: %v", i, err)
			}
		}
		if n := q.waiting.Load(); n != 0 {
			t.Errorf("%d handshakes are still counted", n)
		}
	})
	for memory, want := range map[int64]int{512 << 20: 1092, 4 << 30: 8738} {
		if got := LimitsFor(memory, 1<<20).QueuedHandshakes; got != want {
			t.Errorf("%d handshakes with %d bytes, want %d", got, memory, want)
		}
	}
}

func TestAClientThatLeftTheQueueGetsNoKeyExchange(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	far := fixture.Dial(t, l.Addr().String())
	near, err := socket.WrapListener(l).Accept()
	if err != nil {
		t.Fatal(err)
	}
	q := &handshakeQueue{limit: 1, slots: make(chan struct{}, 1)}
	q.slots <- struct{}{}
	result := make(chan error, 1)
	go sendHello(far)
	go func() { result <- handshakeThrough(t, q, near) }()
	await.True(t, "the handshake to queue", func() bool { return q.waiting.Load() == 1 })
	_ = far.Close()
	await.True(t, "the hangup to arrive", func() bool { return socket.HungUp(near) })
	<-q.slots
	if err := <-result; !errors.Is(err, errHandshakeAbandoned) {
		t.Errorf("the handshake ended with %v", err)
	}
}

func TestHTTP3HandshakesShareTheQueue(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.NotFoundHandler()))))
	for _, waiting := range []int64{0, r.handshakes.limit} {
		r.handshakes.waiting.Add(waiting)
		res, err := r.client3(t).Get("https://a.localhost/")
		if err == nil {
			_ = res.Body.Close()
		}
		if (err != nil) != (waiting > 0) {
			t.Errorf("behind %d handshakes: got the error %v", waiting, err)
		}
	}
}
