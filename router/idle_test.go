package router

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/http2"

	"paas/cluster"
	"paas/internal/testutil/memnet"
)

// bubble is a router in fake time: its clients and replicas sit at pipes.
type bubble struct {
	dial func(context.Context, cluster.Upstream) (net.Conn, error) // tests may replace it before a request
	r    *Router
	log  *logged // nil: it is dropped

	clients []net.Conn
}

// inBubble runs test against a router whose replica "a-1" is h. The connection
// that a client gets is one whose TLS handshake is over.
func inBubble(t *testing.T, h http.Handler, test func(*testing.T, *bubble)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		serveBubble(t, h, test)
		time.Sleep(3 * time.Hour) // until the handlers that sleep have woken
	})
}

// serveBubble is inBubble for a bubble that the caller made, and handlers that do not sleep.
func serveBubble(t *testing.T, h http.Handler, test func(*testing.T, *bubble)) {
	ctx, cancel := context.WithCancel(t.Context())
	back := newHandoff(nil)
	b := &bubble{}
	b.dial = func(ctx context.Context, u cluster.Upstream) (net.Conn, error) {
		if u.Address == "black hole" {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		client, server := net.Pipe()
		back.give(server)
		return client, nil
	}
	b.r = newRouter(Config{Zone: "a", HTTPSPort: 443, Dial: func(ctx context.Context, u cluster.Upstream) (net.Conn, error) {
		return b.dial(ctx, u)
	}})
	b.r.lend.Poison = true
	b.r.SetTable(tableOf(1, routeTo("a.localhost", cluster.Upstream{Allocation: "a-1", Zone: "a"})))
	replica := &http.Server{Handler: h, Protocols: new(http.Protocols)}
	replica.Protocols.SetHTTP1(true)
	replica.Protocols.SetUnencryptedHTTP2(true)
	go b.r.clock.Run(ctx, b.r.replicas.ExpireIdle)
	go replica.Serve(back)
	test(t, b)
	for _, c := range b.clients {
		_ = c.Close()
	}
	cancel()
	_ = replica.Close()
	b.r.replicas.CloseIdle()
	memnet.AwaitLingeringClose()
}

func (b *bubble) connect() net.Conn { return b.connectTo("a.localhost") }

// connectTo is a connection whose handshake named sni.
func (b *bubble) connectTo(sni string) net.Conn {
	client, server := net.Pipe()
	go b.r.serveSecure(server, sni)
	b.clients = append(b.clients, client)
	return client
}

// connectPlain is a connection to the plain port.
func (b *bubble) connectPlain() net.Conn {
	client, server := net.Pipe()
	go b.r.servePlain(server)
	b.clients = append(b.clients, client)
	return client
}

// ended discards the router's output and returns how long it took to close c.
func ended(c net.Conn) (time.Duration, string) {
	start := time.Now()
	b, _ := io.ReadAll(c)
	return time.Since(start), string(b)
}

func between(t *testing.T, what string, got, low, high time.Duration) {
	t.Helper()
	if got < low || got > high {
		t.Errorf("%s after %v, want %v to %v", what, got, low, high)
	}
}

// anyCertificate returns a certificate for clients that do not verify it.
var anyCertificate = sync.OnceValue(func() tls.Certificate {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)) // it signs much faster than one of RSA
	template := &x509.Certificate{}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		panic(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
})

// client speaks one protocol with the router, "h2" or "http/1.1".
func (b *bubble) client(t *testing.T, proto string) *http.Client {
	tr := &http.Transport{ForceAttemptHTTP2: true, DialTLSContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		if proto == "http/1.1" {
			return b.connect(), nil
		}
		return b.connect2(ctx)
	}}
	t.Cleanup(tr.CloseIdleConnections)
	return &http.Client{Transport: tr}
}

// connect2 is a connection that speaks HTTP/2.
func (b *bubble) connect2(ctx context.Context) (*tls.Conn, error) {
	near, far := net.Pipe()
	b.clients = append(b.clients, near)
	go func() {
		server := tls.Server(far, &tls.Config{Certificates: []tls.Certificate{anyCertificate()}, NextProtos: []string{"h2"}})
		if server.HandshakeContext(ctx) == nil {
			b.r.serveHTTP2(server, "a.localhost")
		}
	}()
	client := tls.Client(near, &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.CurveP256},
		ServerName: "a.localhost", NextProtos: []string{"h2"}})
	return client, client.HandshakeContext(ctx)
}

// slowly reads a few bytes every 50 s, in fake time.
type slowly struct {
	io.Reader
	pieces, each int
}

func (s *slowly) Read(p []byte) (int, error) {
	if s.pieces == 0 {
		return 0, io.EOF
	}
	s.pieces--
	time.Sleep(50 * time.Second)
	return io.ReadFull(s.Reader, p[:s.each])
}

// TestSlowIsNotDead: apps that beat slowly, clients that pause and clients that send a
// few bytes at a time are served for as long as something moves every 55 s.
func TestSlowIsNotDead(t *testing.T) {
	const size = 3 << 20
	app := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/silent":
			for i := range 5 {
				fmt.Fprint(w, i)
				_ = http.NewResponseController(w).Flush()
				time.Sleep(50 * time.Second)
			}
		case "/download":
			_, _ = w.Write(make([]byte, size))
		case "/upload":
			n, err := io.Copy(io.Discard, r.Body)
			fmt.Fprint(w, n, err)
		}
	})
	for _, proto := range []string{"http/1.1", "h2"} {
		inBubble(t, app, func(t *testing.T, b *bubble) {
			c := b.client(t, proto)
			if status, body := get(t, c, "https://a.localhost/silent"); status != 200 || body != "01234" {
				t.Errorf("%s: an app that says something every 50 s: %d %q", proto, status, body)
			}
			resp := getResponse(t, c, "https://a.localhost/download")
			n, err := io.CopyN(io.Discard, resp.Body, size/2)
			for range 3 {
				time.Sleep(50 * time.Second)
				more, _ := io.CopyN(io.Discard, resp.Body, 200<<10)
				n += more
			}
			rest, err2 := io.Copy(io.Discard, resp.Body)
			if n+rest != size || err != nil || err2 != nil {
				t.Errorf("%s: a reader that pauses for 50 s got %d bytes of %d, %v, %v", proto, n+rest, size, err, err2)
			}
			_ = resp.Body.Close()
			for _, each := range []int{3, 100} {
				resp, err := c.Post("https://a.localhost/upload", "", &slowly{bytes.NewReader(make([]byte, 1000)), 5, each})
				if err != nil {
					t.Fatal(err)
				}
				if body := readAll(t, resp); body != fmt.Sprintf("%d <nil>", 5*each) {
					t.Errorf("%s: an upload of %d bytes every 50 s: %d %q", proto, each, resp.StatusCode, body)
				}
			}
			c.CloseIdleConnections()
		})
	}
}

// TestStartedResponseMayBeSlow: also if it began before the request was complete.
func TestStartedResponseMayBeSlow(t *testing.T) {
	early := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rc := http.NewResponseController(w)
		_ = rc.EnableFullDuplex()
		_, _ = io.WriteString(w, "early ")
		_ = rc.Flush()
		_, _ = io.Copy(io.Discard, r.Body)
		time.Sleep(50 * time.Second)
		_, _ = io.WriteString(w, "late")
	})
	inBubble(t, early, func(t *testing.T, b *bubble) {
		for _, proto := range []string{"http/1.1", "h2"} {
			body, more := io.Pipe()
			go func() {
				_, _ = io.WriteString(more, "one")
				time.Sleep(time.Second)
				_, _ = io.WriteString(more, "two")
				_ = more.Close()
			}()
			resp, err := b.client(t, proto).Post("https://a.localhost/", "text/plain", body)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := io.ReadAll(resp.Body); string(got) != "early late" {
				t.Errorf("%s: %q, %v", proto, got, err)
			}
		}
	})
}

// TestReplicaThatLeavesTheEndOfARequestIsGivenUp: it answered, and the client is not kept from its
// next request for ever.
func TestReplicaThatLeavesTheEndOfARequestIsGivenUp(t *testing.T) {
	stuck := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		c, _, err := http.NewResponseController(w).Hijack()
		if err == nil {
			_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")
			time.Sleep(time.Hour)
			_ = c.Close()
		}
	})
	inBubble(t, stuck, func(t *testing.T, b *bubble) {
		c := b.connect()
		go func() {
			_, _ = io.WriteString(c, "POST / HTTP/1.1\r\nHost: a.localhost\r\nContent-Length: 6000\r\n\r\n")
			_, _ = c.Write(make([]byte, 6000))
		}()
		took, answer := ended(c)
		between(t, "connection closed", took, 0, 57*time.Second)
		if !strings.HasSuffix(answer, "\r\n\r\nok") {
			t.Errorf("answer = %q", answer)
		}
	})
}

// TestClosingConnectionsAnnounceIt: a client must not send the next request on one.
func TestClosingConnectionsAnnounceIt(t *testing.T) {
	inBubble(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { time.Sleep(time.Hour) }), func(t *testing.T, b *bubble) {
		c := b.connect()
		go io.WriteString(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\n\r\n")
		if took, answer := ended(c); took > 32*time.Second || !strings.Contains(answer, "504") ||
			!strings.Contains(answer, "Connection: close") {
			t.Errorf("after %v: %q", took, answer)
		}
	})
}

// TestClientsThatReadNothingHoldNoOthersUp: many share a connection to a replica that speaks HTTP/2.
func TestClientsThatReadNothingHoldNoOthersUp(t *testing.T) {
	app := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) })
	inBubble(t, app, func(t *testing.T, b *bubble) {
		b.r.SetTable(tableOf(2, routeTo("a.localhost", cluster.Upstream{Allocation: "a-1", Zone: "a", Protocol: cluster.ProtocolH2C})))
		_, _ = io.WriteString(b.connect(), "POST / HTTP/1.1\r\nHost: a.localhost\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\n")
		synctest.Wait() // the replica's 100 is on its way
		c, began := b.connect(), time.Now()
		_, _ = io.WriteString(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\n\r\n")
		if status, _ := readRaw(t, c); status != 200 || time.Since(began) > time.Second {
			t.Errorf("another client: %d after %v", status, time.Since(began))
		}
	})
}

// Responses that the client requested do not count as a flood.
func TestManyResponsesMayWaitForASlowClient(t *testing.T) {
	app := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("X-Large", strings.Repeat("x", 8000)) })
	inBubble(t, app, func(t *testing.T, b *bubble) {
		c, err := b.connect2(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		f := newFrames(t, c)
		var all []uint32
		for range 100 {
			all = append(all, f.ask("GET", "/", true))
		}
		synctest.Wait() // all are answered, and the client has read nothing
		f.must(f.WritePing(false, [8]byte{}))
		answered := 0
		for answered < len(all) {
			in, err := f.ReadFrame()
			if err != nil {
				t.Fatalf("after %d answers: %v", answered, err)
			}
			if in.Header().Type == http2.FrameHeaders {
				answered++
			}
		}
	})
}

func TestBlackHoleIsTriedOnceAndLeftOut(t *testing.T) {
	inBubble(t, say("x"), func(t *testing.T, b *bubble) {
		good := cluster.Upstream{Allocation: "a-1", Zone: "a"}
		b.r.SetTable(tableOf(2, routeTo("a.localhost", good, cluster.Upstream{Allocation: "a-2", Zone: "a", Address: "black hole"})))
		slow := 0
		for range 100 {
			start := time.Now()
			c := b.connect()
			go io.WriteString(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\n\r\n")
			if status, _ := readRaw(t, c); status != 200 {
				t.Fatalf("status = %d", status)
			}
			_ = c.Close()
			if time.Since(start) > 0 {
				slow++
				between(t, "retry", time.Since(start), 3*time.Second, 4*time.Second)
			}
			time.Sleep(100 * time.Millisecond)
		}
		// 100 requests take 10 s of pauses and the dials: ejected for 1, 2, 4, 8 s.
		if slow == 0 || slow > 5 {
			t.Errorf("%d of 100 requests met the black hole, want 1 to 5", slow)
		}
	})
}
