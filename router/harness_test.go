package router

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
	"paas/router/socket"
)

func TestMain(m *testing.M) {
	if os.Getenv(childEnv) != "" {
		benchChild()
		return
	}
	// Parallel tests mostly wait for a limit to pass, so all of them run at once, unless -parallel says otherwise.
	if err := flag.Set("test.parallel", "32"); err != nil {
		panic(err)
	}
	// certmagic keeps one rate limiter per ACME account for the life of the process.
	goleak.VerifyTestMain(m, goleak.IgnoreTopFunction("github.com/caddyserver/certmagic.(*RingBufferRateLimiter).permit"))
}

// running is a router under test.
type running struct {
	*Router
	store *certstest.Store
	stop  func() error
}

// brief is a limit that a test waits for in real time. What has to happen before its end
// still does when the process stalls for two seconds.
const brief = 3 * time.Second

// ownAddress returns a loopback address that stays free while the test does not listen on it,
// for TCP and UDP: its host is one of millions, and its port is below those that the kernel hands out.
func ownAddress() string {
	return fmt.Sprintf("127.%d.%d.%d:19443", 1+rand.N(254), rand.N(256), rand.N(256))
}

// start runs a router on loopback until the test ends.
func start(t testing.TB, s *certstest.Store, change func(*Config)) *running {
	t.Helper()
	c := Config{HTTP: "127.0.0.1:0", HTTPS: "127.0.0.1:0", Node: "0123456789abcdef", Zone: "a", Dir: certstest.TempDir(t), Certificates: s, Lookup: certstest.LookupLoopback, Visit: certstest.DialRefused}
	// A busy machine must not pass for a bad replica or client. Tests of these limits set their own.
	c.Limits = Limits{Handshake: 30 * time.Second, Connect: 30 * time.Second, Silence: time.Minute}
	if testing.Verbose() {
		c.Logger = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	if change != nil {
		change(&c)
	}
	r, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	_, measured := t.(*testing.B)
	r.lend.Poison = !measured
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- r.Run(ctx) }()
	stop := sync.OnceValue(func() error { cancel(); return <-done })
	t.Cleanup(func() {
		if err := stop(); err != nil {
			t.Errorf("Run: %v", err)
		}
	})
	return &running{r, s, stop}
}

// rest waits until no request is under way. The router logs, counts and caches an answer after
// the client has it, so a test rests before it looks at any of that.
func (r *running) rest(t testing.TB) {
	t.Helper()
	await.True(t, "all requests to be over", func() bool {
		busy := false
		r.clock.Each(func(w socket.Client) { busy = busy || atWork(w) })
		return !busy
	})
}

func atWork(w socket.Client) bool {
	switch c := w.(type) {
	case *http1Conn:
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.phase != phaseIdle
	case *http2Conn:
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.running > 0
	case *http3Conn:
		return atWork(&c.http2Conn)
	}
	return true // the cache reads an answer
}

// client trusts the edge CA and finds every host at the router.
func (r *running) client(t testing.TB) *http.Client {
	t.Helper()
	tr := &http.Transport{
		TLSClientConfig:   r.tls(""),
		DialContext:       r.dialer(),
		ForceAttemptHTTP2: true,
	}
	t.Cleanup(tr.CloseIdleConnections)
	return &http.Client{Transport: tr, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// client1 speaks HTTP/1.1 only.
func (r *running) client1(t testing.TB) *http.Client {
	t.Helper()
	c := r.client(t)
	tr := c.Transport.(*http.Transport)
	tr.ForceAttemptHTTP2 = false
	tr.TLSClientConfig.NextProtos = []string{"http/1.1"}
	return c
}

func (r *running) dialer() func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		to := r.HTTPSAddr()
		if strings.HasSuffix(addr, ":80") {
			to = r.HTTPAddr()
		}
		var d net.Dialer
		return d.DialContext(ctx, network, to.String())
	}
}

func (r *running) tls(serverName string) *tls.Config {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(r.store.CertificatePEM()))
	return &tls.Config{RootCAs: pool, ServerName: serverName}
}

// raw opens an HTTP/1.1 connection for hand-made requests.
func (r *running) raw(t testing.TB, host string) *tls.Conn {
	t.Helper()
	cfg := r.tls(host)
	cfg.NextProtos = []string{"http/1.1"}
	c, err := tls.Dial("tcp", r.HTTPSAddr().String(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	_ = c.SetDeadline(time.Now().Add(20 * time.Second))
	return c
}

// backend runs a replica.
func backend(t testing.TB, id cluster.AllocationID, h http.Handler) cluster.Upstream {
	t.Helper()
	s := httptest.NewServer(h)
	t.Cleanup(func() { s.CloseClientConnections(); s.Close() })
	return cluster.Upstream{Allocation: id, Instance: "web.1", Node: "n1", Zone: "a", Address: s.Listener.Addr().String()}
}

// dead is a replica whose port nobody listens on. A port that was just closed
// would not do: the next listener may get it.
func dead(id cluster.AllocationID) cluster.Upstream {
	return cluster.Upstream{Allocation: id, Node: "n1", Zone: "a", Address: "127.0.0.1:1"}
}

func say(text string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, text) })
}

func routeTo(host string, ups ...cluster.Upstream) cluster.Route {
	return cluster.Route{Host: cluster.Hostname(host), App: "app", Upstreams: ups, Internal: true}
}

func publicRoute(host string, ups ...cluster.Upstream) cluster.Route {
	rt := routeTo(host, ups...)
	rt.Internal = false
	return rt
}

func tableOf(index uint64, routes ...cluster.Route) *cluster.RouteTable {
	return &cluster.RouteTable{Index: index, Routes: routes}
}

// get requests a URL and returns status and body.
func get(t testing.TB, c *http.Client, url string) (int, string) {
	t.Helper()
	resp := getResponse(t, c, url)
	return resp.StatusCode, readAll(t, resp)
}

// getResponse requests a URL and leaves the body unread.
func getResponse(t testing.TB, c *http.Client, url string) *http.Response {
	t.Helper()
	resp, err := c.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	return resp
}

// roundTrip sends a request and leaves the body of the response unread.
func roundTrip(t testing.TB, c *http.Client, req *http.Request) *http.Response {
	t.Helper()
	resp, err := c.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	return resp
}

// readResponse reads the head of the next response on a raw connection.
func readResponse(t testing.TB, r *bufio.Reader) *http.Response {
	t.Helper()
	resp, err := http.ReadResponse(r, nil)
	if err != nil {
		t.Fatal(err)
	}
	return resp
}

func readAll(t testing.TB, resp *http.Response) string {
	t.Helper()
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatalf("read answer: %v", err)
	}
	return string(b)
}

// countingBackend is a replica that counts its open connections.
func countingBackend(t testing.TB, id cluster.AllocationID, open *atomic.Int64) cluster.Upstream {
	t.Helper()
	s := httptest.NewUnstartedServer(say("x"))
	s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		switch state {
		case http.StateNew:
			open.Add(1)
		case http.StateClosed, http.StateHijacked:
			open.Add(-1)
		}
	}
	s.Start()
	t.Cleanup(func() { s.CloseClientConnections(); s.Close() })
	return cluster.Upstream{Allocation: id, Node: "n1", Zone: "a", Address: s.Listener.Addr().String()}
}

// handoff is a listener of connections that a test makes.
type handoff struct {
	addr  net.Addr
	conns chan net.Conn
	once  sync.Once
	done  chan struct{} // closed by Close
}

func newHandoff(addr net.Addr) *handoff {
	return &handoff{addr: addr, conns: make(chan net.Conn), done: make(chan struct{})}
}

func (h *handoff) give(c net.Conn) {
	select {
	case h.conns <- c:
	case <-h.done:
		_ = c.Close()
	}
}

func (h *handoff) Accept() (net.Conn, error) {
	select {
	case c := <-h.conns:
		return c, nil
	case <-h.done:
		return nil, net.ErrClosed
	}
}

func (h *handoff) Close() error {
	h.once.Do(func() { close(h.done) })
	return nil
}

func (h *handoff) Addr() net.Addr { return h.addr }
