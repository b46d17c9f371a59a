package wire

import (
	"bufio"
	"bytes"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"testing"
)

var (
	statusLines = []string{"HTTP/1.1 200 OK\r\n", "HTTP/1.1 200 OK\r\n", "HTTP/1.1 200\r\n", "HTTP/1.0 200 OK\r\n",
		"HTTP/1.1 404 Not Found\n", "HTTP/1.1 299 Fine By Me\r\n", "HTTP/1.1 2000 OK\r\n", "HTTP/1.1 20 OK\r\n",
		"HTTP/2 200\r\n", "200 OK\r\n"}
	answerLines = []string{"Content-Length: 5\r\n", "Content-Length: 5\r\n", "Content-Length: 6\r\n",
		"Transfer-Encoding: chunked\r\n", "Transfer-Encoding: identity\r\n", "Content-Type: text/plain\n",
		"Set-Cookie: a=b\r\n", "Set-Cookie: a=\r\n b\r\n",
		"Server : x\r\n", "X: a\x01b\r\n", "NoColon\r\n", "Connection: close\r\n", "Connection: X\r\n", "X: y\r\n",
		"Date: Thu, 01 Jan 1970 00:00:00 GMT\r\n"}
)

// An accepted response has the same status, fields and body for net/http, even if it is sloppy.
func TestResponsesMeanTheSameToNetHTTP(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	accepted, forgiven, n := 0, 0, 50000
	for range n {
		p := sampleOf(r, statusLines, answerLines, bodies, "")
		theirs, err := http.ReadResponse(bufio.NewReader(bytes.NewReader(p)), nil)
		whole := bytes.Clone(p)
		var h Head
		end := HeadEnd(p, 0)
		if end == 0 || h.ParseResponse(p[:end]) != nil {
			if err == nil && !refusedResponse(whole) {
				t.Fatalf("refused, but net/http accepts it: %q", whole)
			}
			continue
		}
		if err != nil {
			forgiven++
			continue
		}
		accepted++
		if h.Status != theirs.StatusCode || h.Chunked != (len(theirs.TransferEncoding) > 0) ||
			!h.Chunked && h.Length != theirs.ContentLength && theirs.ContentLength >= 0 {
			t.Fatalf("%q\nours %d, chunked %t, length %d\ntheirs %d %v %d", whole, h.Status, h.Chunked, h.Length,
				theirs.StatusCode, theirs.TransferEncoding, theirs.ContentLength)
		}
		for _, f := range h.Fields {
			name := string(f.Name)
			if f.Kind == Plain && len(f.Value) > 0 && theirs.Header.Get(name) == "" && theirs.Header[name+" "] == nil { // blanks before a colon stay in net/http's names
				t.Fatalf("%q: net/http does not see %s", whole, f.Name)
			}
		}
		if body, _, err := readBody(&h, p[end:]); err == nil && (h.Chunked || h.Length >= 0) {
			if got, err := io.ReadAll(theirs.Body); err == nil && !bytes.Equal(got, body) {
				t.Fatalf("%q: body %q, net/http reads %q", whole, body, got)
			}
		}
	}
	if accepted < n/50 || forgiven > n/10 {
		t.Errorf("%d of %d were accepted, %d of them not by net/http", accepted, n, forgiven)
	}
}

// refusedResponse lists the inputs that only net/http tolerates: invalid versions and statuses, and line ends inside
// values.
func refusedResponse(p []byte) bool {
	return !goodStatus.Match(p) || bytes.ContainsAny(p, "\x00") || bytes.Contains(bytes.ReplaceAll(p, []byte("\r\n"), nil), []byte("\r"))
}

var goodStatus = regexp.MustCompile(`^HTTP/1\.[01] [1-9][0-9]{2}[ \r\n]`)

func TestResponsesAreForwarded(t *testing.T) {
	var h Head
	in := []byte("HTTP/1.1 200 OK\nSet-Cookie: a=b;\r\n\tpath=/\r\nServer : x\r\nContent-Length: 3\r\nContent-Length: 3\r\nConnection: close, X-Hop\r\nX-Hop: 1\r\nKeep-Alive: 5\r\nX-Request-Id: mine\r\n\r\n")
	if err := h.ParseResponse(in[:HeadEnd(in, 0)]); err != nil {
		t.Fatal(err)
	}
	want := "Set-Cookie: a=b;  \tpath=/\r\nServer: x\r\nContent-Length: 3\r\nX-Request-Id: mine\r\n"
	if got := string(h.AppendResponse(nil)); got != want || h.KeepAlive() {
		t.Errorf("got %q, want %q; keep alive %t", got, want, h.KeepAlive())
	}
}

func BenchmarkHead(b *testing.B) {
	p := []byte("GET /index.html?x=1 HTTP/1.1\r\nHost: www.example.com\r\nUser-Agent: Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0\r\nAccept: text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8\r\nAccept-Language: en-US,en;q=0.5\r\nAccept-Encoding: gzip, deflate, br, zstd\r\nReferer: https://www.example.com/\r\nCookie: session=0123456789abcdef0123456789abcdef; theme=dark\r\nUpgrade-Insecure-Requests: 1\r\nSec-Fetch-Dest: document\r\nSec-Fetch-Mode: navigate\r\nSec-Fetch-Site: same-origin\r\nConnection: keep-alive\r\n\r\n")
	b.Run("ours", func(b *testing.B) {
		var h Head
		out := make([]byte, 0, 4096)
		b.ReportAllocs()
		for b.Loop() {
			if err := h.ParseRequest(p[:HeadEnd(p, 0)]); err != nil {
				b.Fatal(err)
			}
			out = h.AppendRequest(out[:0])
		}
	})
	b.Run("net/http", func(b *testing.B) {
		br := bufio.NewReader(nil)
		b.ReportAllocs()
		for b.Loop() {
			br.Reset(bytes.NewReader(p))
			r, err := http.ReadRequest(br)
			if err != nil {
				b.Fatal(err)
			}
			_ = r.Header.Write(io.Discard)
		}
	})
}
