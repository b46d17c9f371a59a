package wire

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"strings"
	"testing"
)

// Requests are assembled from these lines: mostly valid ones, and some that attackers use to make two parsers disagree.
var (
	firstLines = []string{"GET / HTTP/1.1\r\n", "GET / HTTP/1.1\r\n", "POST /a%2Fb?x=|{ HTTP/1.1\r\n",
		"POST /p HTTP/1.1\r\n", "PUT /p HTTP/1.1\r\n", "GET http://a.example/x HTTP/1.1\r\n",
		"GET https://a.example?q HTTP/1.1\r\n", "OPTIONS * HTTP/1.1\r\n", "GET /\xc3\xa4 HTTP/1.1\r\n",
		"GET  / HTTP/1.1\r\n", "GET / HTTP/1.2\r\n", "GET / HTTP/1.0\r\n", "GET / http/1.1\r\n",
		"G@T / HTTP/1.1\r\n", "GET /\t HTTP/1.1\r\n", "GET /%zz HTTP/1.1\r\n", "GET / HTTP/1.1\n"}
	fieldLines = []string{"Host: a.example\r\n", "Host: a.example\r\n", "Host: a.example\r\n", "host:b.example:8443\r\n",
		"Content-Length: 5\r\n", "Content-Length: +5\r\n", "Content-Length: 5, 5\r\n", "Content-Length: 05\r\n",
		"Transfer-Encoding: chunked\r\n", "Transfer-Encoding: chunked\r\n", "Transfer-Encoding: xchunked\r\n",
		"Transfer-Encoding: gzip, chunked\r\n", "Transfer-Encoding:\tCHUNKED \r\n", "Transfer-Encoding : chunked\r\n",
		"Connection: close\r\n", "Connection: keep-alive, X-Secret\r\n", "Connection: Content-Length\r\n",
		"X-Secret: 1\r\n", "X-Forwarded-For: 1.2.3.4\r\n", "X_Forwarded_For: 1.2.3.4\r\n", "Accept: */*\r\n", "Cookie: a=b; c=d\r\n",
		" folded\r\n", "\tfolded: x\r\n", "NoColon\r\n", ": no name\r\n", "X: a\x00b\r\n", "X: a\rb\r\n", "X: a\n",
		"X: \xc3\xa4\r\n", "X:\r\n", "Trailer: X-T\r\n", "TE: trailers\r\n", "Expect: 100-continue\r\n"}
	bodies = []string{"", "hello", "5\r\nhello\r\n0\r\n\r\n", "5;x=y\r\nhello\r\n0\r\nX-T: 1\r\n\r\n",
		"05 \r\nhello\r\n0\r\n\r\n", "+5\r\nhello\r\n0\r\n\r\n", "5\nhello\r\n0\r\n\r\n", "5\r\nhelloX\r\n0\r\n\r\n",
		"0x5\r\nhello\r\n0\r\n\r\n", "5\r\nhello\r\n0\r\nHost: x\r\n\r\n"}
)

const nextRequest = "GET /next HTTP/1.1\r\nHost: a.example\r\n\r\n"

func sampleOf(r *rand.Rand, first, fields, bodies []string, next string) []byte {
	var b bytes.Buffer
	b.WriteString(first[r.IntN(len(first))])
	for range r.IntN(6) {
		b.WriteString(fields[r.IntN(len(fields))])
	}
	b.WriteString("\r\n" + bodies[r.IntN(len(bodies))] + next)
	p := b.Bytes()
	if r.IntN(3) == 0 { // and one byte of anything anywhere
		p[r.IntN(len(p))] = byte(r.IntN(256))
	}
	return p
}

var errCut = errors.New("the message is not complete")

// readBody takes the body that h announces off p.
func readBody(h *Head, p []byte) (body, rest []byte, err error) {
	if !h.Chunked {
		n := max(0, int(h.Length))
		if n > len(p) {
			return nil, nil, errCut
		}
		return p[:n], p[n:], nil
	}
	var c Chunks
	for {
		data, used, done, err := c.Next(p)
		if err != nil {
			return nil, nil, err
		}
		body, p = append(body, data...), p[used:]
		if done {
			return body, p, nil
		}
		if used == 0 {
			return nil, nil, errCut
		}
	}
}

// refusals are the requests that net/http accepts and this package refuses, with the reason.
// Every other disagreement fails the test.
var refusals = []struct {
	reason string
	input  *regexp.Regexp
}{
	{"a line feed alone ends a line for some parsers only", regexp.MustCompile(`(^|[^\r])\n`)},
	{"a carriage return alone ends a line for some parsers", regexp.MustCompile(`\r([^\n]|$)`)},
	{"a folded line is part of the one before for some parsers only", regexp.MustCompile(`\r\n[ \t]`)},
	{"a blank before a colon is part of the name for some parsers only", regexp.MustCompile(`\n[^\r\n:]*[ \t][^\r\n:]*:`)},
	{"a control character ends a string for some parsers", regexp.MustCompile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]")},
	{"two lengths, or a length beside chunks, end the body in two places",
		regexp.MustCompile(`(?is)(content-length|transfer-encoding):.*(content-length|transfer-encoding):`)},
	{"a target that is neither a path nor a web address names no page", regexp.MustCompile(`^\S+ [^/]`)},
	{"HTTP/1.0 knows no chunks", regexp.MustCompile(`(?is)HTTP/1\.0\r.*transfer-encoding`)},
	{"versions after HTTP/1.1 may mean anything", regexp.MustCompile(`^\S+ \S+ HTTP/([02-9]\.[0-9]|1\.[2-9])`)},
	{"HTTP/1.1 requires a host, which net/http's server checks later", regexp.MustCompile(`(?s)^[^\n]*HTTP/1\.1\r\n`)},
	{"a trailer must not change the framing or the host",
		regexp.MustCompile(`(?i)\r\n0+\r\n(.*\r\n)*(host|content-length|transfer-encoding):`)},
}

// checkRequest checks a property of every input: net/http accepts each accepted request with the same meaning, body and
// start of the next request, and reads the forwarded bytes as exactly one request.
func checkRequest(t *testing.T, p []byte) (accepted bool) {
	t.Helper()
	theirs := bufio.NewReader(bytes.NewReader(p))
	r, theirErr := http.ReadRequest(theirs)
	var theirBody []byte
	if theirErr == nil {
		theirBody, theirErr = io.ReadAll(r.Body)
	}
	left, _ := io.ReadAll(theirs)

	h := &Head{}
	n := HeadEnd(p, 0)
	if n == 0 {
		return false
	}
	var body, rest []byte
	err := h.ParseRequest(p[:n])
	if err == nil {
		body, rest, err = readBody(h, p[n:])
	}
	if err != nil {
		if theirErr == nil && !explained(p[:len(p)-len(left)], h) {
			t.Fatalf("refused without a reason in the table (%v): %q", err, p)
		}
		return false
	}
	if theirErr != nil {
		t.Fatalf("accepted, but net/http says %v: %q", theirErr, p)
	}
	if string(h.Method) != r.Method || !strings.EqualFold(string(h.Host), r.Host) || !bytes.Equal(body, theirBody) ||
		!bytes.Equal(rest, left) {
		t.Fatalf("not the same request: %q\nours %s %s %s %q, then %q\ntheirs %s %s %s %q, then %q", p, h.Method, h.Target,
			h.Host, body, rest, r.Method, r.RequestURI, r.Host, theirBody, left)
	}
	checkForwarded(t, p, h, body)
	return true
}

func explained(p []byte, h *Head) bool {
	for _, r := range refusals {
		if r.input.Match(p) && (!strings.Contains(r.reason, "requires a host") || h.Host == nil) {
			return true
		}
	}
	return false
}

// checkForwarded parses the bytes that are forwarded to a replica.
func checkForwarded(t *testing.T, p []byte, h *Head, body []byte) {
	t.Helper()
	out := append(append(append(append([]byte{}, h.Method...), ' '), h.Target...), " HTTP/1.1\r\nHost: a.example\r\n"...)
	out = h.AppendRequest(out)
	if h.Chunked {
		out = append(out, "Transfer-Encoding: chunked\r\n\r\n"...)
		if len(body) > 0 {
			out = AppendChunk(out, body)
		}
		out = AppendLast(out, nil)
	} else {
		out = append(append(out, "\r\n"...), body...)
	}
	br := bufio.NewReader(bytes.NewReader(out))
	r, err := http.ReadRequest(br)
	var got []byte
	if err == nil {
		got, err = io.ReadAll(r.Body)
	}
	left, _ := io.ReadAll(br)
	if err != nil || !bytes.Equal(got, body) || len(left) > 0 {
		t.Fatalf("%q is forwarded as %q: %v, %q left", p, out, err, left)
	}
	for name := range r.Header {
		if strings.HasPrefix(strings.ReplaceAll(name, "_", "-"), "X-Forwarded") || name == "Connection" {
			t.Fatalf("%s went through: %q", name, out)
		}
	}
}

func TestRequestsMeanTheSameToNetHTTP(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	accepted, n := 0, 50000
	for range n {
		if checkRequest(t, sampleOf(r, firstLines, fieldLines, bodies, nextRequest)) {
			accepted++
		}
	}
	if accepted < n/50 {
		t.Errorf("%d of %d were accepted: the samples test nothing", accepted, n)
	}
}

func FuzzRequest(f *testing.F) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 200 {
		f.Add(sampleOf(r, firstLines, fieldLines, bodies, nextRequest))
	}
	f.Fuzz(func(t *testing.T, p []byte) { checkRequest(t, p) })
}

// TestBodiesAreTheSameInPieces cuts a chunked body everywhere.
func TestBodiesAreTheSameInPieces(t *testing.T) {
	whole := []byte("5;x=y\r\nhello\r\n10 \r\n0123456789abcdef\r\n0\r\nX-T: 1\r\nX-Forwarded-For: 6.6.6.6\r\n\r\nGET")
	for size := 1; size < len(whole); size++ {
		var c Chunks
		var got, p []byte
		for done, left := false, whole; !done; {
			n := min(size, len(left))
			if n == 0 {
				t.Fatalf("in pieces of %d: never done", size)
			}
			p, left = append(p, left[:n]...), left[n:]
			for used := -1; !done && used != 0; {
				var data []byte
				var err error
				if data, used, done, err = c.Next(p); err != nil {
					t.Fatal(err)
				}
				got, p = append(got, data...), p[used:]
			}
		}
		if string(got) != "hello0123456789abcdef" || string(c.Trailers) != "X-T: 1\r\n" {
			t.Fatalf("in pieces of %d: %q %q", size, got, c.Trailers)
		}
	}
}

// TestHeadEndInPieces: a head that comes byte by byte ends where it does in one piece.
func TestHeadEndInPieces(t *testing.T) {
	p := []byte("GET / HTTP/1.1\r\nHost: a\r\n\r\nnext")
	want := len(p) - len("next")
	for seen := range want {
		if n := HeadEnd(p[:seen], max(0, seen-1)); n != 0 {
			t.Errorf("%d bytes of %d are a whole head of %d", seen, want, n)
		}
		if n := HeadEnd(p, seen); n != want {
			t.Errorf("after %d bytes: the head ends at %d, want %d", seen, n, want)
		}
	}
}

// Some servers treat an underscore like a dash, and others upgrade to HTTP/2 on request, where the client would control
// all headers.
func TestOnlyTheRouterSetsRequestFraming(t *testing.T) {
	var h Head
	in := "POST / HTTP/1.1\r\nHost: a.example\r\nContent_Length: 3\r\nTransfer_Encoding: chunked\r\nTransfer.Encoding: chunked\r\n" +
		"Connection: Upgrade\r\nUpgrade: H2C\r\nHTTP2-Settings: AAMAAABkAAQAoAAAAAIAAAAA\r\nX_A: 1\r\n\r\n"
	if err := h.ParseRequest([]byte(in)); err != nil {
		t.Fatal(err)
	}
	if got := string(h.AppendRequest(nil)); got != "X_A: 1\r\n" || h.Upgrades {
		t.Errorf("forwarded %q; asks for another protocol: %t", got, h.Upgrades)
	}
}
