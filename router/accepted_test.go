package router

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/cluster"
	"paas/router/certs/certstest"
)

// accepted lists odd but valid requests, with the method, target, host and body that the replica must see. smuggles
// lists invalid ones. HHH stands for the test's host.
var accepted = []struct{ name, request, want string }{
	{"plain", "GET / HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET / HHH "},
	{"lower-case field names", "GET / HTTP/1.1\r\nhost: HHH\r\n\r\n", "GET / HHH "},
	{"upper-case field names", "GET / HTTP/1.1\r\nHOST: HHH\r\n\r\n", "GET / HHH "},
	{"no blank after the colon", "GET / HTTP/1.1\r\nHost:HHH\r\n\r\n", "GET / HHH "},
	{"blanks and tabs around a value", "GET / HTTP/1.1\r\nHost: \t HHH \t\r\n\r\n", "GET / HHH "},
	{"upper-case host", "GET / HTTP/1.1\r\nHost: A.LOCALHOST\r\n\r\n", "GET / HHH "},
	{"host with a port", "GET / HTTP/1.1\r\nHost: HHH:8443\r\n\r\n", "GET / HHH:8443 "},
	{"host with a dot at its end", "GET / HTTP/1.1\r\nHost: HHH.\r\n\r\n", "GET / HHH "},
	{"empty value", "GET / HTTP/1.1\r\nHost: HHH\r\nX:\r\n\r\n", "GET / HHH "},
	{"value above ASCII", "GET / HTTP/1.1\r\nHost: HHH\r\nX: \xc3\xa4\r\n\r\n", "GET / HHH "},
	{"one field twice", "GET / HTTP/1.1\r\nHost: HHH\r\nX: 1\r\nX: 2\r\n\r\n", "GET / HHH "},
	{"names with all signs", "GET / HTTP/1.1\r\nHost: HHH\r\n!#$%&'*+-.^_`|~9a: 1\r\n\r\n", "GET / HHH "},
	{"400 fields", "GET / HTTP/1.1\r\nHost: HHH\r\n" + strings.Repeat("X: 1\r\n", 400) + "\r\n", "GET / HHH "},
	{"long value", "GET / HTTP/1.1\r\nHost: HHH\r\nX: " + strings.Repeat("x", 30000) + "\r\n\r\n", "GET / HHH "},
	{"an empty line first", "\r\nGET / HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET / HHH "},
	{"whole address", "GET http://HHH/a HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET /a HHH "},
	{"whole address with TLS", "GET https://HHH/a?b HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET /a?b HHH "},
	{"whole address beside another host", "GET http://HHH/a HTTP/1.1\r\nHost: other\r\n\r\n", "GET /a HHH "},
	{"whole address without a path", "GET http://HHH HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET / HHH "},
	{"whole address with a query only", "GET http://HHH?q HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET /?q HHH "},
	{"for the server itself", "OPTIONS * HTTP/1.1\r\nHost: HHH\r\n\r\n", "OPTIONS * HHH "},
	{"encoded path", "GET /a%2Fb%20c HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET /a%2Fb%20c HHH "},
	{"path with signs", "GET /{a}|b^c`d\"<> HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET /{a}|b^c`d\"<> HHH "},
	{"path above ASCII", "GET /\xc3\xa4 HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET /\xc3\xa4 HHH "},
	{"dots in a path", "GET /a/../b/./c HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET /a/../b/./c HHH "},
	{"two slashes", "GET //a//b HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET //a//b HHH "},
	{"empty query", "GET /? HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET /? HHH "},
	{"broken encoding in a query", "GET /?100% HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET /?100% HHH "},
	{"semicolons", "GET /a;b=c?d;e HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET /a;b=c?d;e HHH "},
	{"own method", "PROPFIND /a HTTP/1.1\r\nHost: HHH\r\n\r\n", "PROPFIND /a HHH "},
	{"method with signs", "M-SEARCH /a HTTP/1.1\r\nHost: HHH\r\n\r\n", "M-SEARCH /a HHH "},
	{"lower-case method", "get / HTTP/1.1\r\nHost: HHH\r\n\r\n", "get / HHH "},
	{"body by length", "POST / HTTP/1.1\r\nHost: HHH\r\nContent-Length: 5\r\n\r\nhello", "POST / HHH hello"},
	{"length with zeros first", "POST / HTTP/1.1\r\nHost: HHH\r\nContent-Length: 0005\r\n\r\nhello", "POST / HHH hello"},
	{"empty body", "POST / HTTP/1.1\r\nHost: HHH\r\nContent-Length: 0\r\n\r\n", "POST / HHH "},
	{"GET with a body", "GET / HTTP/1.1\r\nHost: HHH\r\nContent-Length: 5\r\n\r\nhello", "GET / HHH hello"},
	{"DELETE with a body", "DELETE / HTTP/1.1\r\nHost: HHH\r\nContent-Length: 5\r\n\r\nhello", "DELETE / HHH hello"},
	{"chunks", "POST / HTTP/1.1\r\nHost: HHH\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nhel\r\n2\r\nlo\r\n0\r\n\r\n", "POST / HHH hello"},
	{"chunked in capital letters", "POST / HTTP/1.1\r\nHost: HHH\r\nTransfer-Encoding: CHUNKED\r\n\r\n5\r\nhello\r\n0\r\n\r\n", "POST / HHH hello"},
	{"sizes with zeros first and in capital letters",
		"POST / HTTP/1.1\r\nHost: HHH\r\nTransfer-Encoding: chunked\r\n\r\n000A\r\nhellohello\r\n000\r\n\r\n",
		"POST / HHH hellohello"},
	{"extensions of chunks", "POST / HTTP/1.1\r\nHost: HHH\r\nTransfer-Encoding: chunked\r\n\r\n5;a=b;c=\"d e\"\r\nhello\r\n0;x\r\n\r\n", "POST / HHH hello"},
	{"trailers", "POST / HTTP/1.1\r\nHost: HHH\r\nTrailer: X-Sum\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\nX-Sum: 1\r\n\r\n", "POST / HHH hello"},
	{"chunks without data", "POST / HTTP/1.1\r\nHost: HHH\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "POST / HHH "},
	{"asks before it sends", "POST / HTTP/1.1\r\nHost: HHH\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\nhello", "POST / HHH hello"},
	{"keep-alive, said aloud", "GET / HTTP/1.1\r\nHost: HHH\r\nConnection: keep-alive\r\n\r\n", "GET / HHH "},
	{"fields for one connection", "GET / HTTP/1.1\r\nHost: HHH\r\nConnection: X-Hop\r\nX-Hop: 1\r\n\r\n", "GET / HHH "},
	{"HTTP/1.0 that stays", "GET / HTTP/1.0\r\nHost: HHH\r\nConnection: keep-alive\r\n\r\n", "GET / HHH "},
	{"HTTP/1.0 without a host", "GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", "GET / HHH "},
	{"HTTP/1.0 with a body", "POST / HTTP/1.0\r\nHost: HHH\r\nConnection: keep-alive\r\nContent-Length: 5\r\n\r\nhello", "POST / HHH hello"},
}

// TestOddRequestsAreServed sends each on a connection that then serves another one.
func TestOddRequestsAreServed(t *testing.T) {
	const host = "a.localhost"
	r := start(t, certstest.NewStore(t), nil)
	replica := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		fmt.Fprintf(w, "%s %s %s %s", req.Method, req.RequestURI, req.Host, body)
	}))
	replica.Config.DisableGeneralOptionsHandler = true // otherwise net/http would handle "OPTIONS *"
	replica.Start()
	defer replica.Close()
	r.SetTable(tableOf(1, routeTo(host, cluster.Upstream{Allocation: "a-1", Node: "n1", Zone: "a",
		Address: replica.Listener.Addr().String()})))
	for _, tt := range accepted {
		c := r.raw(t, host)
		br := bufio.NewReader(c)
		for _, ask := range []struct{ request, want string }{{tt.request, tt.want},
			{"GET /next HTTP/1.1\r\nHost: HHH\r\n\r\n", "GET /next HHH "}} {
			fmt.Fprint(c, strings.ReplaceAll(ask.request, "HHH", host))
			resp, err := http.ReadResponse(br, nil)
			if err == nil && resp.StatusCode == http.StatusContinue {
				resp, err = http.ReadResponse(br, nil)
			}
			if err != nil {
				t.Errorf("%s: %v", tt.name, err)
				break
			}
			if got, want := readAll(t, resp), strings.ReplaceAll(ask.want, "HHH", host); got != want || resp.StatusCode != http.StatusOK {
				t.Errorf("%s: %d, the replica saw %q, want %q", tt.name, resp.StatusCode, got, want)
			}
		}
		_ = c.Close()
	}
}
