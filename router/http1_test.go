package router

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"golang.org/x/net/http2"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/internal/testutil/fixture"
	"paas/router/certs/certstest"
	"paas/router/wire"
)

// rawBackend is a replica that serve leads byte by byte, a connection at a time.
func rawBackend(t *testing.T, serve func(net.Conn, *bufio.Reader)) cluster.Upstream {
	t.Helper()
	l := fixture.Listen(t)
	fixture.Serve(l, func(c net.Conn) { serve(c, bufio.NewReader(c)) })
	return cluster.Upstream{Allocation: "raw", Node: "n1", Zone: "a", Address: l.Addr().String()}
}

// This also holds if the previous request failed. Each request is logged correctly.
func TestBytesAfterABodyAreTheNextRequest(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		_, _ = io.Copy(io.Discard, req.Body)
		if req.URL.Path == "/break" {
			panic(http.ErrAbortHandler)
		}
		_, _ = io.WriteString(w, req.URL.Path)
	})))))
	c := r.raw(t, "a.localhost")
	br := bufio.NewReader(c)
	for i, path := range []string{"/good", "/break", "/good"} {
		fmt.Fprintf(c, "POST %s HTTP/1.1\r\nHost: a.localhost\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\nGET /next%d HTTP/1.1\r\nHost: a.localhost\r\n\r\n", path, i)
		status := map[string]int{"/good": 200, "/break": 502}[path]
		if resp, err := http.ReadResponse(br, nil); err != nil || resp.StatusCode != status {
			t.Fatalf("%s: %v %v", path, resp, err)
		} else {
			_ = readAll(t, resp)
		}
		resp := readResponse(t, br)
		if got, want := readAll(t, resp), fmt.Sprint("/next", i); got != want {
			t.Errorf("after %s: answer to %s, want %s", path, got, want)
		}
	}
	want := "POST /good GET /next0 POST /break GET /next1 POST /good GET /next2"
	var got []string
	await.True(t, "the last line", func() bool {
		for _, s := range r.Requests() {
			for _, line := range s.Lines {
				got = append(got, strings.Join(strings.Fields(line.Text)[:2], " "))
			}
		}
		return len(got) >= 6
	})
	if strings.Join(got, " ") != want {
		t.Errorf("logged %q, want %q", got, want)
	}
}

// TestNoResponseReachesAnotherClient: a replica may send more than it was asked for.
func TestNoResponseReachesAnotherClient(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	late, sent := make(chan struct{}), make(chan struct{})
	r.SetTable(tableOf(1, routeTo("a.localhost", rawBackend(t, func(c net.Conn, br *bufio.Reader) {
		for {
			req, err := http.ReadRequest(br)
			switch {
			case err != nil:
				return
			case req.Method == "HEAD":
				_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n")
				<-late
				_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nsecret")
				close(sent)
			default:
				_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nmine")
			}
		}
	}))))
	client := r.client1(t)
	if resp, err := client.Head("https://a.localhost/"); err != nil || resp.StatusCode != 200 {
		t.Fatal(resp, err)
	}
	await.True(t, "the connection to be idle", func() bool { return r.load("raw") == 0 })
	close(late)
	<-sent
	if status, body := get(t, client, "https://a.localhost/"); status != 200 || body != "mine" {
		t.Errorf("answer = %d %q", status, body)
	}
}

// TestSlowUploadsLearnThatTheReplicaDied: the client has not sent all of the request.
func TestSlowUploadsLearnThatTheReplicaDied(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", rawBackend(t, func(_ net.Conn, br *bufio.Reader) {
		if req, err := http.ReadRequest(br); err == nil {
			_, _ = io.ReadFull(req.Body, make([]byte, 2))
		}
	}))))
	c := r.raw(t, "a.localhost")
	fmt.Fprint(c, "POST / HTTP/1.1\r\nHost: a.localhost\r\nContent-Length: 10\r\n\r\nxx")
	if b, err := io.ReadAll(c); !strings.HasPrefix(string(b), "HTTP/1.1 502 ") {
		t.Errorf("answer = %q, %v; want 502", b, err)
	}
}

// TestThePlainPortServesNoApp: whatever its requests look like.
func TestThePlainPortServesNoApp(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", say("over plain HTTP")))))
	for _, field := range []string{"Trailer: Content-Length", "Trailer: X-T", "Accept: */*"} {
		c := fixture.Dial(t, r.HTTPAddr().String())
		fmt.Fprintf(c, "POST / HTTP/1.1\r\nHost: a.localhost\r\nTransfer-Encoding: chunked\r\n%s\r\n\r\n0\r\n\r\n", field)
		resp, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil || resp.StatusCode != 308 && resp.StatusCode != 400 {
			t.Errorf("%s: %v %v", field, resp, err)
		}
		_ = c.Close()
	}
}

// A disconnect is noticed while the client waits for a replica, and while its response is stalled.
func TestClientsThatLeaveAreNoticed(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), nil)
	sleeping := asleep()
	sleeping.Host = "asleep.localhost"
	begun := make(chan struct{}, 1)
	r.SetTable(tableOf(1, sleeping, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		_ = http.NewResponseController(w).Flush()
		begun <- struct{}{}
		<-req.Context().Done()
	})))))
	for _, client := range []*http.Client{r.client1(t), r.client(t)} {
		ctx, cancel := context.WithCancel(context.Background())
		req, _ := http.NewRequestWithContext(ctx, "GET", "https://a.localhost/", nil)
		resp := roundTrip(t, client, req)
		<-begun
		cancel()
		_ = resp.Body.Close()
		await.True(t, resp.Proto+": the replica to be free", func() bool { return r.load("a-1") == 0 })

		ctx, cancel = context.WithCancel(context.Background())
		req, _ = http.NewRequestWithContext(ctx, "GET", "https://asleep.localhost/", nil)
		over := make(chan struct{})
		go func() {
			defer close(over)
			if resp, err := client.Do(req); err == nil {
				_ = resp.Body.Close()
			}
		}()
		await.True(t, "the request to wait", func() bool { return len(r.Status().Waiting) == 1 })
		cancel()
		<-over
		await.True(t, resp.Proto+": the line to be empty", func() bool { return len(r.Status().Waiting) == 0 })
	}
}

// A connection that is drained during a response is not kept for another request.
func TestConnectionsEndWithTheirLastResponse(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Limits.Shutdown = 1 << 40 })
	more := make(chan struct{})
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = http.NewResponseController(w).Flush()
		<-more
	})))))
	c := r.raw(t, "a.localhost")
	fmt.Fprint(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\n\r\n")
	resp := readResponse(t, bufio.NewReader(c))
	stopped := make(chan struct{})
	go func() { defer close(stopped); _ = r.stop() }()
	await.True(t, "the end to begin", r.clock.Draining)
	close(more)
	_ = readAll(t, resp)
	await.True(t, "the router to end", func() bool {
		return await.Closed(stopped)
	})
}

// TestEmptyBodiesHaveALength: HTTP/2 does not need a length for that, HTTP/1 does.
func TestEmptyBodiesHaveALength(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", rawBackend(t, func(c net.Conn, br *bufio.Reader) {
		head, _ := http.ReadRequest(br)
		fmt.Fprintf(c, "HTTP/1.0 200 OK\r\n\r\nlength %s", head.Header.Get("Content-Length"))
	}))))
	f := r.frames(t)
	f.ask("POST", "/", true)
	for {
		in, err := f.ReadFrame()
		f.must(err)
		if data, ok := in.(*http2.DataFrame); ok {
			if got := string(data.Data()); got != "length 0" {
				t.Errorf("the replica saw %q", got)
			}
			break
		}
	}
	s := &http1Conn{r: r.Router, head: wire.Head{Method: []byte("GET"), Minor: 1}}
	if head, _, keep := s.appendHead(nil, headOf(200, nil, 0)); !keep || !strings.Contains(string(head), "\r\nContent-Length: 0\r\n") {
		t.Errorf("an empty answer over HTTP/2 becomes %q", head)
	}
}
