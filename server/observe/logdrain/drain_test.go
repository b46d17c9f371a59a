package logdrain

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/internal/testutil/await"
	"paas/internal/testutil/heldport"
	"paas/server/control/outgoing"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// lines returns numbered log lines of a replica.
func lines(from, to int) []Line {
	var out []Line
	for i := from; i < to; i++ {
		out = append(out, Line{Labels: []string{"app", "blog", "process", "web", "instance", "web.1", "source", "app"},
			Entry: logline.Entry{At: int64(i) * 1e9, Text: "line " + strconv.Itoa(i), Fields: []string{"level", "info"}}})
	}
	return out
}

// pump runs a drain to a URL until the test ends.
func pump(t *testing.T, target *cluster.DrainTarget) *Pump {
	t.Helper()
	to, err := New(target, outgoing.Guard{Inside: true})
	if err != nil {
		t.Fatal(err)
	}
	p := NewPump(to, slog.New(slog.DiscardHandler))
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); p.Run(ctx) }()
	t.Cleanup(func() { stop(); <-ended })
	return p
}

// receiver records the lines that a target received, in order.
type receiver struct {
	mu   sync.Mutex
	text []string
}

func (s *receiver) put(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text = append(s.text, text)
}

func (s *receiver) len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.text)
}

// check verifies that "line 0" to "line n-1" arrived, each once and in order.
func (s *receiver) check(t *testing.T, n int) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.text) != n {
		t.Errorf("the target has %d lines, want %d", len(s.text), n)
	}
	for i, text := range s.text {
		if text != "line "+strconv.Itoa(i) {
			t.Fatalf("line %d is %q", i, text)
		}
	}
}

// readBody returns a request's decompressed body.
func readBody(r *http.Request) ([]byte, error) {
	z, err := gzip.NewReader(r.Body)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(z)
}

// serveNDJSON records the lines of an NDJSON request.
func (s *receiver) serveNDJSON(w http.ResponseWriter, r *http.Request) {
	body, err := readBody(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	for text := range bytes.Lines(body) {
		var l struct{ Text string }
		if err := json.Unmarshal(text, &l); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		s.put(l.Text)
	}
}

func TestEachLineArrivesOnceWhenATargetComesBack(t *testing.T) {
	var got receiver
	var down atomic.Bool
	down.Store(true)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if down.Load() {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		got.serveNDJSON(w, r)
	}))
	defer srv.Close()
	p := pump(t, &cluster.DrainTarget{URL: srv.URL})
	p.Add(lines(0, 100))
	await.True(t, "the drain says that it fails", func() bool { s := p.State(); return s.Failing && s.Waiting == 100 })
	if s := p.State(); s.Error != "HTTP 502 Bad Gateway" || s.Lost != 0 {
		t.Errorf("state %+v", s)
	}
	down.Store(false)
	p.Add(lines(100, 12_000))
	await.True(t, "all lines arrive", func() bool { return p.State().Sent == 12_000 })
	got.check(t, 12_000)
	if s := p.State(); s.Failing || s.Waiting != 0 || s.Lost != 0 || s.Error == "" {
		t.Errorf("state %+v, want the last error of a drain that works again", s)
	}
}

// The test fills the queue of a target that does not respond.
func TestSlowTargetDoesNotBlockAdd(t *testing.T) {
	release := make(chan struct{})
	srv := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-release }))
	defer srv.Close()
	defer close(release)
	p := pump(t, &cluster.DrainTarget{URL: srv.URL})
	long := lines(0, 1)
	long[0].Text = strings.Repeat("x", 16<<10)
	began, added := time.Now(), 0
	for ; p.State().Lost == 0; added++ {
		p.Add(long)
		if added > 2*queueBytes/len(long[0].Text) {
			t.Fatal("the queue has no end")
		}
	}
	if took := time.Since(began); took > 5*time.Second {
		t.Errorf("adding lines took %v", took)
	}
	if s := p.State(); int(s.Waiting)+int(s.Lost) != added || s.Waiting*uint64(long[0].bytes()) > queueBytes {
		t.Errorf("%d lines were added, state %+v", added, s)
	}
}

func TestARedirectIsNotFollowed(t *testing.T) {
	var followed atomic.Bool
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/elsewhere" {
			followed.Store(true)
			return
		}
		http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
	}))
	defer srv.Close()
	to, err := New(&cluster.DrainTarget{URL: srv.URL + "/lines"}, outgoing.Guard{Inside: true})
	if err != nil {
		t.Fatal(err)
	}
	defer to.Close()
	if _, err := to.Send(t.Context(), to.Pack(lines(0, 1))); err == nil || !strings.Contains(err.Error(), "redirects") || followed.Load() {
		t.Errorf("got %v, followed: %t", err, followed.Load())
	}
}

func TestRejectedBatchIsDropped(t *testing.T) {
	var got receiver
	var requests atomic.Int32
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == 1 {
			http.Error(w, "too\nold", http.StatusBadRequest)
			return
		}
		got.serveNDJSON(w, r)
	}))
	defer srv.Close()
	p := pump(t, &cluster.DrainTarget{URL: srv.URL})
	p.Add(lines(7, 10))
	await.True(t, "the refusal", func() bool { return p.State().Lost == 3 })
	if s := p.State(); s.Error != "HTTP 400 Bad Request: too old" || !s.Failing {
		t.Errorf("state %+v", s)
	}
	p.Add(lines(0, 3))
	await.True(t, "the next lines", func() bool { return p.State().Sent == 3 })
	got.check(t, 3)
}

// The test verifies the signature as docs/operate/monitoring.md describes, and the other headers.
func TestRequestsAreSigned(t *testing.T) {
	seen := make(chan error, 1)
	srv := heldport.Server(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		at, _, _ := strings.Cut(strings.TrimPrefix(r.Header.Get("Paas-Signature"), "t="), ",")
		unix, _ := strconv.ParseInt(at, 10, 64)
		user, password, _ := r.BasicAuth()
		want := http.Header{}
		outgoing.Sign(want, "key", time.Unix(unix, 0), body)
		switch {
		case err != nil:
		case time.Since(time.Unix(unix, 0)) > time.Minute || r.Header.Get("Paas-Signature") != want.Get("Paas-Signature"):
			err = fmt.Errorf("signature %q", r.Header.Get("Paas-Signature"))
		case user != "me" || password != "secret" || r.Header.Get("X-Team") != "a" || r.URL.RawQuery != "token=t":
			err = fmt.Errorf("credentials: %s %s %s %s", user, password, r.Header, r.URL)
		}
		seen <- err
	}))
	defer srv.Close()
	to, err := New(&cluster.DrainTarget{URL: strings.Replace(srv.URL, "://", "://me:secret@", 1) + "/lines?token=t",
		Key: "key", Headers: map[string]string{"X-Team": "a"}}, outgoing.Guard{Inside: true})
	if err != nil {
		t.Fatal(err)
	}
	defer to.Close()
	answer, err := to.Send(t.Context(), to.Pack(lines(0, 1)))
	if err != nil || answer != "HTTP 200 OK" {
		t.Errorf("got %q, %v", answer, err)
	}
	if err := <-seen; err != nil {
		t.Error(err)
	}
	srv.Close()
	if _, err := to.Send(t.Context(), to.Pack(lines(0, 1))); err == nil || strings.Contains(err.Error(), "token") ||
		strings.Contains(err.Error(), "secret") {
		t.Errorf("a server that is gone: %v", err)
	}
}

func TestOnlyTheGivenCAIsTrusted(t *testing.T) {
	var got receiver
	srv := httptest.NewTLSServer(http.HandlerFunc(got.serveNDJSON))
	defer srv.Close()
	srv.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelInfo)
	ca := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: srv.Certificate().Raw}))
	for _, c := range []struct {
		ca string
		ok bool
	}{{"", false}, {ca, true}} {
		to, err := New(&cluster.DrainTarget{URL: srv.URL, CA: c.ca}, outgoing.Guard{Inside: true})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := to.Send(t.Context(), to.Pack(lines(0, 1))); (err == nil) != c.ok ||
			err != nil && !strings.Contains(err.Error(), "--ca FILE") {
			t.Errorf("with authority %t: %v", c.ca != "", err)
		}
		to.Close()
	}
	got.check(t, 1)
}

// serveSyslog runs a syslog server that reads octet-counted messages.
func (s *receiver) serveSyslog(t *testing.T, l net.Listener) (stop func()) {
	var open sync.Map
	var all sync.WaitGroup
	all.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			open.Store(conn, nil)
			all.Go(func() {
				defer conn.Close()
				for in := bufio.NewReader(conn); ; {
					size, err := in.ReadString(' ')
					n, wrong := strconv.Atoi(strings.TrimSpace(size))
					if err != nil || wrong != nil {
						return
					}
					message := make([]byte, n)
					if _, err := io.ReadFull(in, message); err != nil {
						return
					}
					_, text, _ := strings.Cut(string(message), `"] `)
					s.put(text)
				}
			})
		}
	})
	return func() {
		_ = l.Close()
		open.Range(func(conn, _ any) bool { _ = conn.(net.Conn).Close(); return true })
		all.Wait()
	}
}

func TestSyslogOutlivesItsServer(t *testing.T) {
	var got receiver
	l, err := net.Listen("tcp", heldport.Address(t))
	if err != nil {
		t.Fatal(err)
	}
	stop := got.serveSyslog(t, l)
	p := pump(t, &cluster.DrainTarget{URL: "syslog://" + l.Addr().String()})
	p.Add(lines(0, 6000))
	await.True(t, "the first lines", func() bool { return got.len() == 6000 && p.State().Sent == 6000 })
	stop()
	p.Add(lines(6000, 6500))
	await.True(t, "the drain notices", func() bool { return p.State().Failing })
	if l, err = net.Listen("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	defer got.serveSyslog(t, l)()
	await.True(t, "the rest", func() bool { return got.len() >= 6500 })
	got.check(t, 6500)
}

func TestSyslogOverTLS(t *testing.T) {
	srv := httptest.NewTLSServer(http.NotFoundHandler()) // for its certificate
	defer srv.Close()
	l, err := tls.Listen("tcp", "127.0.0.1:0", srv.TLS)
	if err != nil {
		t.Fatal(err)
	}
	var got receiver
	defer got.serveSyslog(t, l)()
	p := pump(t, &cluster.DrainTarget{URL: "syslog+tls://" + l.Addr().String(),
		CA: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: srv.Certificate().Raw}))})
	p.Add(lines(0, 10))
	await.True(t, "the lines", func() bool { return got.len() == 10 && p.State().Sent == 10 })
	got.check(t, 10)
}

// RoundTrip receives NDJSON without a network. Like a real transport, it refuses a request whose context has ended.
func (s *receiver) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	w := httptest.NewRecorder()
	s.serveNDJSON(w, r)
	return w.Result(), nil
}

func TestQueueIsFlushedOnShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		to, err := New(&cluster.DrainTarget{URL: "http://logs.example.com"}, outgoing.Guard{})
		if err != nil {
			t.Fatal(err)
		}
		var got receiver
		to.(*httpTarget).client.Transport = &got
		p := NewPump(to, slog.New(slog.DiscardHandler))
		p.Add(lines(0, 7000))
		ctx, stop := context.WithCancel(t.Context())
		stop()
		p.Run(ctx)
		got.check(t, 7000)
	})
}

// The test server has the paths of an OpenTelemetry collector and of Loki. The collector rejects one of three lines.
func TestOTLPAndLokiRequests(t *testing.T) {
	got := make(chan string, 2)
	take := func(answer string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			body, err := readBody(r)
			if err != nil || !json.Valid(body) {
				http.Error(w, "no JSON", http.StatusBadRequest)
				return
			}
			got <- r.URL.Path + " " + r.Header.Get("Content-Type") + " " + strconv.Itoa(bytes.Count(body, []byte("line ")))
			_, _ = io.WriteString(w, answer)
		}
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /otlp/v1/logs", take(`{"partialSuccess":{"rejectedLogRecords":"1","errorMessage":"too old"}}`))
	mux.HandleFunc("POST /loki/api/v1/push", take(""))
	srv := httptest.NewServer(mux)
	defer srv.Close()
	for _, c := range []struct {
		url, want  string
		sent, lost uint64
	}{
		{"otlp+" + srv.URL + "/otlp", "/otlp/v1/logs application/json 3", 2, 1},
		{"loki+" + srv.URL, "/loki/api/v1/push application/json 3", 3, 0},
	} {
		p := pump(t, &cluster.DrainTarget{URL: c.url})
		p.Add(lines(0, 3))
		await.True(t, c.url, func() bool { return p.State().Waiting == 0 })
		if s, asked := p.State(), <-got; asked != c.want || s.Sent != c.sent || s.Lost != c.lost {
			t.Errorf("%s: the target got %q, state %+v", c.url, asked, s)
		}
	}
}
