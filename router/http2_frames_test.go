package router

import (
	"bytes"
	"crypto/tls"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

// frames is an HTTP/2 client that a test leads frame by frame.
type frames struct {
	*http2.Framer
	t    testing.TB
	conn *tls.Conn
	next uint32 // the stream that ask opens
}

func (r *running) frames(t testing.TB, settings ...http2.Setting) *frames {
	t.Helper()
	cfg := r.tls("a.localhost")
	cfg.NextProtos = []string{"h2"}
	c, err := tls.Dial("tcp", r.HTTPSAddr().String(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	_ = c.SetDeadline(time.Now().Add(20 * time.Second))
	return newFrames(t, c, settings...)
}

func newFrames(t testing.TB, c *tls.Conn, settings ...http2.Setting) *frames {
	t.Helper()
	f := &frames{http2.NewFramer(c, c), t, c, 1}
	f.AllowIllegalWrites = true
	f.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	_, _ = io.WriteString(c, http2.ClientPreface)
	f.must(f.WriteSettings(settings...))
	return f
}

func (f *frames) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// ask opens a stream. Its body follows unless ends.
func (f *frames) ask(method, path string, ends bool, fields ...string) uint32 {
	f.t.Helper()
	id := f.next
	f.next += 2
	f.must(f.WriteHeaders(http2.HeadersFrameParam{StreamID: id, EndStream: ends, EndHeaders: true,
		BlockFragment: blockOf(method, path, fields...)}))
	return id
}

func blockOf(method, path string, fields ...string) []byte {
	var block bytes.Buffer
	e := hpack.NewEncoder(&block)
	fields = append([]string{":method", method, ":scheme", "https", ":authority", "a.localhost", ":path", path}, fields...)
	for i := 0; i < len(fields); i += 2 {
		_ = e.WriteField(hpack.HeaderField{Name: fields[i], Value: fields[i+1]})
	}
	return block.Bytes()
}

// ended reads until a stream ends, and returns its status and how it was reset.
func (f *frames) ended(id uint32) (status string, reset http2.ErrCode) {
	f.t.Helper()
	for {
		in, err := f.ReadFrame()
		if err != nil {
			f.t.Fatalf("stream %d: %v", id, err)
		}
		if away, ok := in.(*http2.GoAwayFrame); ok && away.ErrCode != http2.ErrCodeNo {
			f.t.Fatalf("stream %d: the router hangs up: %v", id, away.ErrCode)
		}
		if in.Header().StreamID != id {
			continue
		}
		switch in := in.(type) {
		case *http2.MetaHeadersFrame:
			if v := in.PseudoValue("status"); v != "" {
				status = v
			}
		case *http2.RSTStreamFrame:
			return status, in.ErrCode
		}
		if h := in.Header(); (h.Type == http2.FrameData || h.Type == http2.FrameHeaders) && h.Flags.Has(http2.FlagDataEndStream) {
			return status, http2.ErrCodeNo
		}
	}
}

// A client may shrink its window during a response.
func TestAWindowMayBecomeNegative(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	more := make(chan struct{})
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "hello")
		_ = http.NewResponseController(w).Flush()
		<-more
	})))))
	f := r.frames(t)
	id := f.ask("GET", "/", true)
	for in, err := f.ReadFrame(); in.Header().Type != http2.FrameData; in, err = f.ReadFrame() {
		f.must(err)
	}
	f.must(f.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 0}))
	f.must(f.WritePing(false, [8]byte{1}))
	for in, err := f.ReadFrame(); in.Header().Type != http2.FramePing; in, err = f.ReadFrame() {
		f.must(err)
	}
	close(more)
	if _, reset := f.ended(id); reset != http2.ErrCodeNo {
		t.Errorf("the answer ended with %v", reset)
	}
}

func TestAnnouncedTrailersCountTowardsTheHeaderSize(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.NotFoundHandler()))))
	f := r.frames(t)
	for names, want := range map[int]string{10: "404", maxBlock / fieldOverhead: "431"} {
		if status, _ := f.ended(f.ask("GET", "/", true, "trailer", strings.Repeat("a,", names)+"a")); status != want {
			t.Errorf("%d names: got %s, want %s", names, status, want)
		}
	}
}

func TestAnInitialWindowMustNotOverflowAStream(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
		_, _ = io.Copy(io.Discard, req.Body)
	})))))
	f := r.frames(t)
	f.must(f.WriteWindowUpdate(f.ask("POST", "/", false), 10))
	f.must(f.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: maxWindow - 10}))
	f.ended(f.ask("GET", "/", true))
	f.must(f.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: maxWindow - 9}))
	for {
		in, err := f.ReadFrame()
		f.must(err)
		if away, ok := in.(*http2.GoAwayFrame); ok && away.ErrCode == http2.ErrCodeFlowControl {
			return
		}
	}
}

// TestRefusedBodiesGiveTheirWindowBack: a client may send more on a connection whose uploads were
// answered without being read.
func TestRefusedBodiesGiveTheirWindowBack(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", dead("a-1"))))
	f := r.frames(t)
	piece := make([]byte, 16<<10)
	for range 2 * clientWindow / len(piece) / 2 {
		id := f.ask("POST", "/", false)
		f.must(f.WriteData(id, false, piece))
		f.must(f.WriteData(id, false, piece))
		if status, _ := f.ended(id); status != "502" {
			t.Fatalf("stream %d: %s", id, status)
		}
	}
}

// A client that provokes resets and reads nothing is disconnected.
func TestFramesThatResetAreBounded(t *testing.T) {
	t.Parallel()
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", say("x")))))
	f := r.frames(t)
	f.ask("GET", "/", true)
	var block bytes.Buffer
	wrong := http2.NewFramer(&block, nil)
	wrong.AllowIllegalWrites = true
	for range 10000 {
		_ = wrong.WriteWindowUpdate(1, 0)
	}
	for sent := 0; ; sent += block.Len() {
		if _, err := f.conn.Write(block.Bytes()); err != nil {
			return
		}
		if sent > 64<<20 {
			t.Fatal("the router keeps an answer to each of five million frames")
		}
	}
}

// A completed stream frees its slot immediately.
func TestAllStreamsCanBeUsed(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	var waiting atomic.Int64
	r.SetTable(tableOf(1, routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if req.URL.Path == "/hang" {
			waiting.Add(1)
			<-req.Context().Done()
		}
		_, _ = io.WriteString(w, strings.Repeat("x", 10))
	})))))
	f := r.frames(t)
	for range maxStreams - 1 {
		f.ask("GET", "/hang", true)
	}
	await.True(t, "all others to hang", func() bool { return waiting.Load() == maxStreams-1 })
	for range 2000 {
		if status, reset := f.ended(f.ask("GET", "/", true)); status != "200" {
			t.Fatalf("a client with %d streams: %s %v", maxStreams, status, reset)
		}
	}
}
