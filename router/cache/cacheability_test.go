package cache

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/router/wire"
)

// responseHead parses a response head with these fields.
func responseHead(t testing.TB, status string, fields ...string) *wire.Head {
	t.Helper()
	var h wire.Head
	if err := h.ParseResponse([]byte("HTTP/1.1 " + status + "\r\n" + strings.Join(append(fields, "\r\n"), "\r\n"))); err != nil {
		t.Fatal(err)
	}
	return &h
}

func request(fields ...string) *Request {
	r := ReadRequest([]byte("GET /a HTTP/1.1\r\nHost: a\r\n" + strings.Join(append(fields, "\r\n"), "\r\n")))
	return &r
}

func TestJudgeReadsTimes(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	at := func(d time.Duration) string { return now.Add(d).Format(http.TimeFormat) }
	for _, tt := range []struct {
		fields             string
		left, stale, error time.Duration
		ok                 bool
	}{
		{"Cache-Control: s-maxage=10, max-age=99", 10 * time.Second, 0, 0, true},
		{"Cache-Control: public, max-age=10\nAge: 4", 6 * time.Second, 0, 0, true},
		{"Cache-Control: public, max-age=10\nAge: 10", 0, 0, 0, false},
		{"Cache-Control: public, max-age=10\nDate: " + at(-6*time.Second), 5 * time.Second, 0, 0, true},
		{"Cache-Control: public, max-age=10\nDate: " + at(time.Hour), 10 * time.Second, 0, 0, true},
		{"Cache-Control: public\nExpires: " + at(9*time.Second) + "\nDate: " + at(0), 9 * time.Second, 0, 0, true},
		{"Cache-Control: public\nExpires: 0", 0, 0, 0, false},
		{"Cache-Control: public\nExpires: " + at(9*time.Second) + "\nDate: " + at(0) + "\nAge: 4", 5 * time.Second, 0, 0, true},
		{"Cache-Control: public\nExpires: " + at(9*time.Second) + "\nAge: 9", 0, 0, 0, false},
		{"Cache-Control: public\nExpires: " + at(9*time.Second) + "\nDate: " + at(-6*time.Second), 9 * time.Second, 0, 0, true},
		{"Cache-Control: public\nExpires: " + at(time.Minute) + "\nDate: " + at(time.Hour), 0, 0, 0, false},
		{"Cache-Control: public\nExpires: " + at(time.Minute) + "\nExpires: " + at(time.Hour), 0, 0, 0, false},
		{"Cache-Control: public\nExpires: Friday, 01-May-26 12:00:09 GMT", 9 * time.Second, 0, 0, true},
		{"Cache-Control: public\nExpires: Fri May  1 12:00:09 2026", 9 * time.Second, 0, 0, true},
		{"Cache-Control: public\nExpires: Sat, 02 May 2026 2:00:09 GMT", 0, 0, 0, false},
		{"Cache-Control: public\nExpires: Sat, 02  May  2026 12:00:09 GMT", 0, 0, 0, false},
		{"Cache-Control: public, max-age=10\nAge: 20, 0", 0, 0, 0, false},
		{"Cache-Control: public, max-age=10\nAge: 20\nAge: 0", 0, 0, 0, false},
		{"Cache-Control: public, max-age=10\nAge: 0, 20", 10 * time.Second, 0, 0, true},
		{"Expires: " + at(9*time.Second), 0, 0, 0, false},
		{"Cache-Control: public, max-age=10, max-age=5", 5 * time.Second, 0, 0, true},
		{`Cache-Control: public, max-age="7"`, 7 * time.Second, 0, 0, true},
		{"Cache-Control: public, max-age=ten", 0, 0, 0, false},
		{"Cache-Control: public, max-age=-1", 0, 0, 0, false},
		{"Cache-Control: s-maxage=99999999999999999999999", longest, 0, 0, true},
		{`Cache-Control: public, ext="private, no-store", max-age=5`, 5 * time.Second, 0, 0, true},
		{`Cache-Control: public, max-age=5, no-cache="set-cookie"`, 0, 0, 0, false},
		{"Cache-Control: s-maxage=0, stale-while-revalidate=30", 0, 30 * time.Second, 0, true},
		{"Cache-Control: s-maxage=1, stale-while-revalidate=30, stale-if-error=60", time.Second, 30 * time.Second, time.Minute, true},
		{"Cache-Control: s-maxage=1, stale-while-revalidate=30, must-revalidate", time.Second, 0, 0, true},
		{"Cache-Control: no-store\nPaas-Cache-Control: max-age=8", 8 * time.Second, 0, 0, true},
		{"Cache-Control: s-maxage=60\nPaas-Cache-Control: no-store", 0, 0, 0, false},
		{"Cache-Control: s-maxage=60\nTrailer: Digest", 0, 0, 0, false},
		{"Cache-Control: s-maxage=60\nContent-Range: bytes 0-1/2", 0, 0, 0, false},
	} {
		terms, ok := Cacheability(responseHead(t, "200 OK", strings.Split(tt.fields, "\n")...), request(), Shared, now)
		left := max(0, terms.Fresh-now.Sub(terms.Born))
		if ok != tt.ok || ok && (left != tt.left || terms.Stale != tt.stale || terms.IfError != tt.error) {
			t.Errorf("%q: %v, fresh for %s, stale for %s, %s after errors", tt.fields, ok, left, terms.Stale, terms.IfError)
		}
	}
	for _, status := range []string{"206 Partial Content", "304 Not Modified", "500 Internal Server Error",
		"503 Service Unavailable", "201 Created"} {
		if _, ok := Cacheability(responseHead(t, status, "Cache-Control: s-maxage=60"), request(), Shared, now); ok {
			t.Errorf("%s is kept", status)
		}
	}
}

// A response is shared only if it opts in, and never if another directive forbids that.
func TestJudgeRequiresOptIn(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	words := []string{"public", "private", "no-store", "no-cache", "max-age=60", "s-maxage=60", "must-revalidate",
		"stale-while-revalidate=9", "immutable", "x=\"public\""}
	rapid.Check(t, func(t *rapid.T) {
		said := rapid.SliceOfNDistinct(rapid.SampledFrom(words), 0, 5, rapid.ID[string]).Draw(t, "said")
		cookie, authorized := rapid.Bool().Draw(t, "cookie"), rapid.Bool().Draw(t, "authorized")
		h := &wire.Head{Status: 200, Fields: []wire.Field{{Name: []byte("Cache-Control"), Value: []byte(strings.Join(said, ", "))}}}
		if cookie {
			h.Fields = append(h.Fields, wire.Field{Name: []byte("Set-Cookie"), Value: []byte("a=b")})
		}
		r := request()
		if authorized {
			r = request(rapid.SampledFrom([]string{"Authorization: Basic x", "Cookie: session=1"}).Draw(t, "login"))
		}
		has := map[string]bool{}
		for _, w := range said {
			has[w] = true
		}
		want := (has["s-maxage=60"] ||
			has["public"] && (has["max-age=60"] || has["stale-while-revalidate=9"] && !has["must-revalidate"])) &&
			!has["private"] && !has["no-store"] && !has["no-cache"] && !cookie && (!authorized || has["public"])
		if _, ok := Cacheability(h, r, ImmutableOnly, now); ok != (want && has["public"] && has["immutable"]) {
			t.Fatalf("%v, cookie %v, authorized %v: kept by default %v", said, cookie, authorized, ok)
		}
		if _, ok := Cacheability(h, r, Shared, now); ok != want {
			t.Fatalf("%v, cookie %v, authorized %v: kept %v", said, cookie, authorized, ok)
		}
		if want && !MayShare(h) {
			t.Fatalf("%v is overlooked", said)
		}
	})
}

func TestRenewalKeepsTheHeadersOfTheBody(t *testing.T) {
	now := time.Now()
	old := NewEntry(responseHead(t, "200 OK", "Cache-Control: public, max-age=2", "Content-Type: text/css",
		"Content-Encoding: gzip", "X-Hop: stored"), request(), Freshness{}, "")
	old.Complete([]byte("body"))
	update := responseHead(t, "304 Not Modified", "cache-control: public, max-age=9", "Content-Type: text/html",
		"Content-Encoding: gzip", "Content-Length: 0",
		"Connection: X-Hop", "X-Hop: 304", "Vary: Origin")
	e, ok := old.Renewed(update, request("Origin: a"), Shared, now, "")
	if !ok || e.Fresh != 9*time.Second || e.matches(request("Origin: b")) {
		t.Errorf("renewed: %v, fresh for %s, varies by %v", ok, e.Fresh, e.vary)
	}
	got := wire.Head{Fields: e.Fields}
	for name, want := range map[string]string{"content-type": "text/css", "content-encoding": "gzip",
		"content-length": "4", "cache-control": "public, max-age=9", "x-hop": "stored"} {
		if string(got.Get(name)) != want {
			t.Errorf("%s is %q, want %q", name, got.Get(name), want)
		}
	}
}

func TestEntryAt(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	e := &Entry{Freshness: Freshness{Born: now, Fresh: 10 * time.Second, Stale: 10 * time.Second, IfError: time.Minute}}
	for _, tt := range []struct {
		age   time.Duration
		field string
		want  Use
	}{
		{0, "", Usable}, {9 * time.Second, "", Usable}, {10 * time.Second, "", StaleWhileRevalidate}, {20 * time.Second, "",
			StaleIfError}, {70 * time.Second, "", MustRevalidate},
		{0, "Cache-Control: no-cache", StaleIfError}, {0, "Pragma: no-cache", StaleIfError}, {0, "Cache-Control: max-age=0", StaleIfError},
		{5 * time.Second, "Cache-Control: max-age=5", Usable}, {6 * time.Second, "Cache-Control: max-age=5", StaleIfError},
		{6 * time.Second, "Cache-Control: min-fresh=4", Usable}, {7 * time.Second, "Cache-Control: min-fresh=4", StaleIfError},
		{11 * time.Second, "Cache-Control: max-age=99", StaleIfError},
	} {
		if got := e.At(request(tt.field), now.Add(tt.age)); got != tt.want {
			t.Errorf("after %s, asked with %q: %d, want %d", tt.age, tt.field, got, tt.want)
		}
	}
}

func TestVariantsFitRequests(t *testing.T) {
	kept := func(vary string, fields ...string) *Entry {
		return NewEntry(responseHead(t, "200 OK", "Vary: "+vary), request(fields...), Freshness{}, "")
	}
	for _, tt := range []struct {
		vary, first, second string
		fits                bool
	}{
		{"Accept-Encoding", "Accept-Encoding: gzip, br", "Accept-Encoding: br;q=1.0, gzip, deflate", true},
		{"Accept-Encoding", "Accept-Encoding: gzip, br", "Accept-Encoding: gzip", false},
		{"Accept-Encoding", "Accept-Encoding: gzip, br", "Accept-Encoding: gzip, br;q=0", false},
		{"Accept-Encoding", "Accept-Encoding: dcb", "Accept-Encoding: dcz", false},
		{"Accept-Language, Origin", "Accept-Language: de", "Accept-Language: de", true},
		{"Accept-Language, Origin", "Accept-Language: de", "Accept-Language: en", false},
		{"Origin", "Accept-Language: de", "Origin: x", false},
		{"Origin", "Accept-Language: de", "Accept-Language: en", true},
	} {
		if got := kept(tt.vary, tt.first).matches(request(tt.second)); got != tt.fits {
			t.Errorf("Vary: %s: the answer to %q fits %q: %v", tt.vary, tt.first, tt.second, got)
		}
	}
}

func TestRevalidatingRequestsTheWholeResponse(t *testing.T) {
	own := "HEAD /a?b HTTP/1.1\r\nHost: a\r\nRange: bytes=1-2\r\nIf-None-Match: \"x\"\r\nAccept: */*\r\nIf-Range: \"x\"\r\nif-modified-since: y\r\n\r\n"
	e := NewEntry(responseHead(t, "200 OK", `ETag: "mine"`, "Last-Modified: then"), request(), Freshness{}, "")
	for want, entry := range map[string]*Entry{"": nil, "If-None-Match: \"mine\"\r\n": e} {
		if got, want := string(Revalidating([]byte(own), entry)),
			"GET /a?b HTTP/1.1\r\nHost: a\r\nAccept: */*\r\n"+want+"\r\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func FuzzReadRequest(f *testing.F) {
	f.Add("Cache-Control: max-age=\"1, 2\",,=,no-cache\r\nRange: bytes=1-\r\n", "bytes=-5")
	f.Add("Accept-Encoding: ;q=,gzip;q=0.\r\n:\r\n", "bytes=9223372036854775807-9223372036854775807")
	f.Fuzz(func(t *testing.T, fields, part string) {
		r := ReadRequest([]byte("GET / HTTP/1.1\r\n" + fields + "\r\n"))
		r.value("accept-encoding")
		Revalidating([]byte("GET / HTTP/1.1\r\n"+fields+"\r\n"), nil)
		if from, to, ok := parseRange([]byte(part), 10); ok && (from < 0 || from > to || to > 10) {
			t.Errorf("%q: from %d to %d of 10", part, from, to)
		}
	})
}
