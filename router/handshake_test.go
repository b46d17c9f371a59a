package router

import (
	"crypto/tls"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// The client sends its hello after 4 s, and the certificate never comes.
func TestHandshakesGetMoreTimeOnlyIfTheQueueWasFull(t *testing.T) {
	for queued, want := range map[time.Duration]time.Duration{0: 10 * time.Second, 15 * time.Second: 30 * time.Second, time.Hour: 30 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			q := &handshakeQueue{slots: make(chan struct{}, 1)}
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
