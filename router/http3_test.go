package router

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

// withHTTP3 names the address, because a port that the kernel finds free for TCP may be taken for UDP.
func withHTTP3(c *Config) { c.HTTP3, c.HTTPS = true, ownAddress() }

// transport3 finds every host at address.
func transport3(address string, config *tls.Config) *http3.Transport {
	return &http3.Transport{TLSClientConfig: config,
		Dial: func(ctx context.Context, _ string, t *tls.Config, c *quic.Config) (*quic.Conn, error) {
			return quic.DialAddr(ctx, address, t, c)
		}}
}

// client3 speaks HTTP/3 only.
func (r *running) client3(t testing.TB) *http.Client {
	t.Helper()
	tr := transport3(r.HTTPSAddr().String(), r.tls(""))
	t.Cleanup(func() { _ = tr.Close() })
	return &http.Client{Transport: tr, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// The replica gets the same head, and the client the same response.
func TestHTTP3ForwardsLikeHTTP2(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		for _, own := range []string{"X-Request-Id", "X-Request-Start"} {
			if req.Header.Get(own) == "" {
				t.Errorf("no %s", own)
			}
			req.Header.Del(own)
		}
		w.Header()["Set-Cookie"] = []string{"a=1", "b=2"}
		w.Header().Set("Content-Type", "text/plain")
		fmt.Fprintln(w, req.Method, req.RequestURI, req.Host, req.ContentLength, req.TransferEncoding)
		for _, name := range slices.Sorted(maps.Keys(req.Header)) {
			fmt.Fprintln(w, name, req.Header[name])
		}
	})))))
	ask := func(c *http.Client, method, url, body string) string {
		req, _ := http.NewRequest(method, url, nil)
		if body != "" {
			req, _ = http.NewRequest(method, url, strings.NewReader(body))
		}
		req.Header = http.Header{"Cookie": {"c=3", "d=4"}, "X-Forwarded-For": {"203.0.113.9"}, "X-App": {"x", "y"},
			"User-Agent": {"test"}, "Accept-Encoding": {"identity"}}
		resp, err := c.Do(req)
		if err != nil {
			t.Fatalf("%s %s: %v", method, url, err)
		}
		answer := readAll(t, resp)
		resp.Header.Del("Date")
		if offer := resp.Header.Get("Alt-Svc"); (offer == "") != (resp.ProtoMajor == 3) {
			t.Errorf("%s says Alt-Svc %q", resp.Proto, offer)
		}
		resp.Header.Del("Alt-Svc")
		return fmt.Sprintln(resp.StatusCode, resp.ContentLength, resp.Header) + answer
	}
	h2, h3 := r.client(t), r.client3(t)
	for _, tt := range [][3]string{{"GET", "/a%2Fb/?x=1&y=%20"}, {"HEAD", "/"}, {"DELETE", "/x"}, {"POST", "/"},
		{"POST", "/", "body"}, {"PUT", "//x", "body"}} {
		two, three := ask(h2, tt[0], "https://a.localhost"+tt[1], tt[2]), ask(h3, tt[0], "https://a.localhost"+tt[1], tt[2])
		if two != three {
			t.Errorf("%s %s over HTTP/2:\n%s\nand over HTTP/3:\n%s", tt[0], tt[1], two, three)
		}
	}
	await.True(t, "the log of requests", func() bool {
		for _, s := range r.Requests() {
			for _, l := range s.Lines {
				if slices.Contains(l.Fields, "HTTP/3") {
					return true
				}
			}
		}
		return false
	})
}

// TestHTTP3MovesBodies: up and down, known and unknown length, more than any window, with trailers.
func TestHTTP3MovesBodies(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	const size = 5 << 20
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		sum := sha256.New()
		n, err := io.Copy(sum, req.Body)
		w.Header().Set("Trailer", "X-Sum")
		w.Header().Set("X-Told", fmt.Sprintf("%d %x %v %v", n, sum.Sum(nil), req.Trailer.Get("X-End"), err))
		for left := size; left > 0; left -= 32 << 10 {
			_, _ = w.Write(bytes.Repeat([]byte{byte(left >> 15)}, 32<<10))
		}
		w.Header().Set("X-Sum", "42")
	})))))
	sent := bytes.Repeat([]byte("0123456789abcdef"), size/16)
	c := r.client3(t)
	for _, known := range []bool{true, false} {
		req, _ := http.NewRequest("POST", "https://a.localhost/", bytes.NewReader(sent))
		end := ""
		if !known {
			req.Body, req.ContentLength, req.Trailer, end = io.NopCloser(bytes.NewReader(sent)), -1, http.Header{"X-End": {"yes"}}, "yes"
		}
		resp := roundTrip(t, c, req)
		if got, want := resp.Header.Get("X-Told"), fmt.Sprintf("%d %x %s <nil>", size, sha256.Sum256(sent), end); got != want {
			t.Errorf("known length %t: the replica got %s, want %s", known, got, want)
		}
		if got := readAll(t, resp); len(got) != size || got[0] != size>>15&0xff || resp.Trailer.Get("X-Sum") != "42" {
			t.Errorf("the answer has %d bytes and trailers %v", len(got), resp.Trailer)
		}
	}
}

// Data reaches the other side without waiting for later data.
func TestHTTP3StreamsBothWays(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		control := http.NewResponseController(w)
		_ = control.EnableFullDuplex()
		w.Header().Set("Link", "</style.css>; rel=preload")
		w.WriteHeader(http.StatusEarlyHints)
		_ = control.Flush()
		b := make([]byte, 16)
		for {
			n, err := req.Body.Read(b)
			_, _ = w.Write(bytes.ToUpper(b[:n]))
			_ = control.Flush()
			if err != nil {
				return
			}
		}
	})))))
	hinted := make(chan string, 1)
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{Got1xxResponse: func(status int, h textproto.MIMEHeader) error {
		hinted <- fmt.Sprint(status, h.Get("Link"))
		return nil
	}})
	in, out := io.Pipe()
	req, _ := http.NewRequestWithContext(ctx, "POST", "https://a.localhost/", in)
	resp := roundTrip(t, r.client3(t), req)
	defer resp.Body.Close()
	if got := <-hinted; got != "103</style.css>; rel=preload" {
		t.Errorf("hinted %q", got)
	}
	b := make([]byte, 5)
	for _, word := range []string{"hello", "there"} {
		_, _ = io.WriteString(out, word)
		if _, err := io.ReadFull(resp.Body, b); err != nil || string(b) != strings.ToUpper(word) {
			t.Fatalf("%q came back as %q: %v", word, b, err)
		}
	}
	_ = out.Close()
	if rest := readAll(t, resp); rest != "" {
		t.Errorf("and then %q", rest)
	}
}

// HTTP/3 refuses the same requests as HTTP/2, with the same pages.
func TestHTTP3Refuses(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), func(c *Config) { withHTTP3(c); c.Limits.FirstByte = brief })
	seen := make(chan struct{})
	table := tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if req.URL.Path == "/cut" {
			_, _ = io.WriteString(w, "half")
			_ = http.NewResponseController(w).Flush()
			<-seen // QUIC discards data in flight when a stream is reset
			panic(http.ErrAbortHandler)
		}
		<-req.Context().Done()
	}))))
	table.Domain = "localhost" // its certificate is for names without an app, too
	r.SetTable(table)
	await.True(t, "that certificate", func() bool {
		resp, err := r.client3(t).Get("https://nobody.localhost/")
		if err == nil {
			_ = resp.Body.Close()
		}
		return err == nil
	})
	for _, tt := range []struct {
		method, url, host, cookie string
		status                    int
		code                      string
	}{
		{"GET", "https://nobody.localhost/", "", "", 404, "H-no-host"},
		{"GET", "https://a.localhost/", "b.localhost", "", 421, "H-misdirected"},
		{"TRACE", "https://a.localhost/", "", "", 405, "H-method"},
		{"GET", "https://a.localhost/", "", strings.Repeat("x", maxBlock), 431, "H-large-head"},
		{"GET", "https://a.localhost/", "", "", 504, "H-timeout"},
	} {
		req, _ := http.NewRequest(tt.method, tt.url, nil)
		req.Host = tt.host
		if tt.cookie != "" {
			req.Header.Set("Cookie", tt.cookie)
		}
		resp, err := r.client3(t).Do(req)
		if err != nil {
			t.Errorf("%s: %v", tt.code, err)
			continue
		}
		if body := readAll(t, resp); resp.StatusCode != tt.status || resp.Header.Get("X-Router-Error") != tt.code ||
			!strings.Contains(body, tt.code) {
			t.Errorf("%s: %d %v", tt.code, resp.StatusCode, resp.Header)
		}
	}
	resp := getResponse(t, r.client3(t), "https://a.localhost/cut")
	half := make([]byte, 4)
	if _, err := io.ReadFull(resp.Body, half); err != nil || string(half) != "half" {
		t.Errorf("a half answer is %q, %v", half, err)
	}
	close(seen)
	if b, err := io.ReadAll(resp.Body); err == nil || len(b) > 0 {
		t.Errorf("an answer that was cut goes on with %q, %v", b, err)
	}
	_ = resp.Body.Close()
}

func TestHTTP3ClientThatGoesAwayFreesItsReplica(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	entered, left := make(chan struct{}), make(chan struct{})
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		entered <- struct{}{}
		<-req.Context().Done()
		left <- struct{}{}
	})))))
	for _, how := range []string{"stream", "connection"} {
		c := r.client3(t)
		ctx, cancel := context.WithCancel(t.Context())
		req, _ := http.NewRequestWithContext(ctx, "GET", "https://a.localhost/", nil)
		go func() {
			<-entered
			if how == "connection" {
				_ = c.Transport.(*http3.Transport).Close()
			} else {
				cancel()
			}
		}()
		if _, err := c.Do(req); err == nil {
			t.Errorf("%s: answered", how)
		}
		<-left
		await.True(t, "the request to end", func() bool { return r.load("a-1") == 0 })
		cancel()
	}
	if m := r.Metrics(); m.Broken+m.Timeouts+m.Ejections != 0 {
		t.Errorf("a client that left was held against the replica: %+v", m)
	}
}

// TestHTTP3ShutdownLosesNothing: each request that a replica got is answered to its end. Clients may
// repeat the others.
func TestHTTP3ShutdownLosesNothing(t *testing.T) {
	r := start(t, certstest.NewStore(t), func(c *Config) { withHTTP3(c); c.Limits.Shutdown = time.Minute })
	var got, answered atomic.Int64
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		got.Add(1)
		_, _ = io.WriteString(w, "first")
		_ = http.NewResponseController(w).Flush()
		<-time.After(20 * time.Millisecond)
		_, _ = io.WriteString(w, " last")
	})))))
	there, gone := context.WithCancel(t.Context())
	defer gone()
	var wg sync.WaitGroup
	for range 8 {
		c := r.client3(t)
		c.Transport.(*http3.Transport).Dial = func(_ context.Context, _ string, config *tls.Config, q *quic.Config) (*quic.Conn, error) {
			return quic.DialAddr(there, r.HTTPSAddr().String(), config, q) // a closed port of UDP refuses nothing
		}
		wg.Go(func() {
			for {
				resp, err := c.Post("https://a.localhost/", "text/plain", strings.NewReader("x"))
				if err != nil {
					return
				}
				b, err := io.ReadAll(resp.Body)
				_ = resp.Body.Close()
				if err != nil || string(b) != "first last" {
					t.Errorf("answer %q, %v", b, err)
					return
				}
				answered.Add(1)
			}
		})
	}
	await.True(t, "requests", func() bool { return answered.Load() > 100 })
	began := time.Now()
	if err := r.stop(); err != nil {
		t.Error(err)
	}
	if took := time.Since(began); took > 20*time.Second {
		t.Errorf("the end took %v", took)
	}
	gone()
	wg.Wait()
	if got.Load() != answered.Load() {
		t.Errorf("the replica got %d requests, and clients have %d answers", got.Load(), answered.Load())
	}
}

// TestHTTP3ServesNewCertificatesImmediately: the next connection has it.
func TestHTTP3ServesNewCertificatesImmediately(t *testing.T) {
	s := certstest.NewStore(t)
	if err := s.StoreFile(t.Context(), "uploaded/00000000000a", uploadedPEM(t, "a.localhost")); err != nil {
		t.Fatal(err)
	}
	r := start(t, s, withHTTP3)
	rt := routeTo("a.localhost", backend(t, "a-1", say("x")))
	for i, id := range []cluster.CertificateID{"", "00000000000a", ""} {
		r.SetTable(tableOf(uint64(i+1), covered(rt, id)))
		c := r.client3(t)
		c.Transport.(*http3.Transport).TLSClientConfig.InsecureSkipVerify = true // it is looked at below
		resp := getResponse(t, c, "https://a.localhost/")
		_ = readAll(t, resp)
		if uploaded := resp.TLS.PeerCertificates[0].SerialNumber.Int64() == 7; uploaded != (id != "") {
			t.Errorf("step %d: the uploaded certificate is served: %t", i, uploaded)
		}
	}
}

// TestHTTP3CallsOfGRPC: their status is in the trailers.
func TestHTTP3CallsOfGRPC(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	up, _, _ := grpcBackend(t, "a-1")
	r.SetTable(tableOf(1, routeTo("a.localhost", up), routeTo("b.localhost")))
	for host, want := range map[string]string{"a.localhost": "0", "b.localhost": "14"} {
		resp, err := r.client3(t).Post("https://"+host+"/grpc.testing.TestService/UnaryCall", "application/grpc",
			bytes.NewReader(make([]byte, 5)))
		if err != nil {
			t.Fatal(err)
		}
		_ = readAll(t, resp)
		if got := resp.Trailer.Get("Grpc-Status") + resp.Header.Get("Grpc-Status"); got != want {
			t.Errorf("%s: status %q, want %s: %v %v", host, got, want, resp.Header, resp.Trailer)
		}
	}
}

// TestWebSocketsOverHTTP3 (RFC 9220): the app sees an ordinary upgrade.
func TestWebSocketsOverHTTP3(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		c, err := websocket.Accept(w, req, nil)
		if err != nil {
			return
		}
		kind, p, err := c.Read(req.Context())
		if err == nil {
			_ = c.Write(req.Context(), kind, p)
		}
		_, _, _ = c.Read(req.Context())
	})))))
	config := r.tls("a.localhost")
	config.NextProtos = []string{http3.NextProtoH3}
	conn, err := quic.DialAddr(t.Context(), r.HTTPSAddr().String(), config, nil)
	if err != nil {
		t.Fatal(err)
	}
	tr := &http3.Transport{}
	s, err := tr.NewClientConn(conn).OpenRequestStream(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	req, _ := http.NewRequest(http.MethodConnect, "https://a.localhost/chat", nil)
	req.Proto, req.Header = "websocket", http.Header{"Sec-Websocket-Version": {"13"}}
	if err := s.SendRequestHeader(req); err != nil {
		t.Fatal(err)
	}
	resp, err := s.ReadResponse()
	if err != nil || resp.StatusCode != 200 {
		t.Fatal(resp, err)
	}
	_, _ = s.Write(append([]byte{0x81, 0x80 | 5, 0, 0, 0, 0}, "hello"...)) // masked with zeros, as text
	b := make([]byte, 7)
	if _, err := io.ReadFull(s, b); err != nil || string(b) != "\x81\x05hello" {
		t.Errorf("came back as %q, %v", b, err)
	}
	_ = conn.CloseWithError(0, "")
	await.True(t, "the replica to be free", func() bool { return r.load("a-1") == 0 })
}

// The error names the port.
func TestHTTP3NeedsItsPort(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	address := r.HTTPSAddr().String()
	if err := r.secure.Close(); err != nil {
		t.Fatal(err)
	}
	_, err := New(Config{HTTP: "127.0.0.1:0", HTTPS: address, HTTP3: true, Dir: t.TempDir(), Certificates: r.store})
	if err == nil || !strings.Contains(err.Error(), "listen for HTTP/3: listen udp "+address) {
		t.Errorf("two routers on one port: %v", err)
	}
	var closed error
	if _, closed = http.Get("http://" + address); closed == nil || errors.Is(closed, context.DeadlineExceeded) {
		t.Errorf("the TCP port stayed open: %v", closed)
	}
}
