package router

import (
	"bufio"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"paas/router/certs/certstest"
)

// TestTextIsCompressed: when the app does not do it, the client takes it, and nothing forbids it.
func TestTextIsCompressed(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	page := strings.Repeat("<p>hello</p>\n", 10000)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		for _, line := range strings.Split(req.Header.Get("X-Answer"), "|") {
			name, value, _ := strings.Cut(line, ": ")
			w.Header().Set(name, value)
		}
		_, _ = io.WriteString(w, page)
	})))))
	for _, tt := range []struct {
		answer, accepts string
		packed          bool
	}{
		{"Content-Type: text/html; charset=utf-8", "gzip, deflate, br, zstd", true},
		{"Content-Type: application/json", "br;q=1, GZIP;q=0.5", true},
		{"Content-Type: image/svg+xml|Etag: \"x\"|Accept-Ranges: bytes", "gzip", true},
		{"Content-Type: text/css|Content-Length: 130000", "gzip", true},
		{"Content-Type: text/html", "br", false},
		{"Content-Type: text/html", "gzip;q=0.0", false},
		{"Content-Type: text/html|Cache-Control: private, no-transform", "gzip", false},
		{"Content-Type: text/html|Content-Encoding: identity", "gzip", false},
		{"Content-Type: text/event-stream", "gzip", false},
		{"Content-Type: image/png", "gzip", false},
	} {
		for name, c := range map[string]*http.Client{"h2": r.client(t), "h1": r.client1(t)} {
			req, _ := http.NewRequest("GET", "https://a.localhost/", nil)
			req.Header = http.Header{"Accept-Encoding": {tt.accepts}, "X-Answer": {tt.answer}}
			resp := roundTrip(t, c, req)
			body := io.Reader(resp.Body)
			if packed := resp.Header.Get("Content-Encoding") == "gzip"; packed != tt.packed {
				t.Errorf("%s, %s to a client that takes %s: compressed %t", name, tt.answer, tt.accepts, packed)
			} else if packed {
				var err error
				if body, err = gzip.NewReader(resp.Body); err != nil {
					t.Fatal(err)
				}
				if h := resp.Header; h.Get("Vary") != "Accept-Encoding" || h.Get("Accept-Ranges") != "" ||
					h.Get("Etag") != "" && h.Get("Etag") != `W/"x"` || resp.ContentLength >= 0 {
					t.Errorf("%s, %s: %v", name, tt.answer, h)
				}
			}
			if got, err := io.ReadAll(body); string(got) != page || err != nil {
				t.Errorf("%s, %s: %d bytes, %v", name, tt.answer, len(got), err)
			}
			_ = resp.Body.Close()
		}
	}
	r.rest(t)
	if n := r.compressors.busy.Load(); n != 0 {
		t.Errorf("%d answers are still compressed", n)
	}
}

// TestCompressedPartsAreNotHeldBack: each line arrives before the app writes the next one.
func TestCompressedPartsAreNotHeldBack(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	next := make(chan struct{})
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Content-Type", "text/plain")
		for i := range 5 {
			fmt.Fprintln(w, "line", i)
			_ = http.NewResponseController(w).Flush()
			<-next
		}
	})))))
	for name, c := range map[string]*http.Client{"h2": r.client(t), "h1": r.client1(t)} {
		req, _ := http.NewRequest("GET", "https://a.localhost/", nil)
		req.Header.Set("Accept-Encoding", "gzip")
		resp := roundTrip(t, c, req)
		gz, err := gzip.NewReader(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewReader(gz)
		for i := range 5 {
			if line, err := lines.ReadString('\n'); line != fmt.Sprintln("line", i) || err != nil {
				t.Fatalf("%s: %q %v", name, line, err)
			}
			next <- struct{}{}
		}
		if _, err := lines.ReadByte(); err != io.EOF {
			t.Errorf("%s: %v at the end", name, err)
		}
		_ = resp.Body.Close()
	}
}
