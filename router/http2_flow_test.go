package router

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"

	"golang.org/x/net/http2"
	"pgregory.net/rapid"
)

// window is a small model of an HTTP/2 connection: the window of each side, and the progress of each stream.
type window struct {
	f *frames

	mu      sync.Mutex
	wrong   string // the first rule that the router broke
	up      int64  // of bodies, that the client may send
	down    int64  // response bytes that the router may send
	initial int64  // down of a new stream
	streams map[uint32]*flow
	order   []uint32
}

// flow is one stream of it.
type flow struct {
	up, down   int64
	app        int // how the app treats the body
	size, got  int64
	sent, over bool // the client's end, and the router's
	left       bool // the client has reset it
}

// listen tracks the router's frames.
func (w *window) listen() {
	for {
		in, err := w.f.ReadFrame()
		if err != nil {
			return
		}
		w.mu.Lock()
		if broken := w.take(in); broken != "" && w.wrong == "" {
			w.wrong = fmt.Sprintf("%v: %s", in, broken)
		}
		w.mu.Unlock()
	}
}

func (w *window) take(in http2.Frame) (broken string) {
	h := in.Header()
	s := w.streams[h.StreamID]
	if s == nil {
		s = &flow{}
	}
	switch in := in.(type) {
	case *http2.WindowUpdateFrame:
		if h.StreamID == 0 {
			w.up += int64(in.Increment)
		}
		s.up += int64(in.Increment)
		return ""
	case *http2.GoAwayFrame:
		return "the client did nothing wrong"
	case *http2.RSTStreamFrame:
		if in.ErrCode != http2.ErrCodeNo || !s.over {
			return "the stream was good"
		}
		s.sent = true
		return ""
	case *http2.DataFrame:
		n := int64(h.Length)
		w.down -= n
		s.down -= n
		s.got += n
		if n > 0 && min(w.down, s.down) < 0 {
			return "more than the client allows"
		}
	case *http2.MetaHeadersFrame:
		if answer := in.PseudoValue("status"); answer != "200" && (answer != "405" || s.app != isNotAsked) {
			return "not the answer"
		}
	default:
		return ""
	}
	if s.over || s.left {
		return "the stream is over"
	}
	s.over = h.Flags.Has(http2.FlagDataEndStream)
	return ""
}

// step is one action of a client. The meaning of its numbers depends on the action.
type step struct {
	what    string
	on      int // the stream, by its place in order
	n, less int64
	flag    bool
}

func drawStep(t *rapid.T) step {
	return step{rapid.SampledFrom([]string{"open", "open", "body", "body", "body", "end", "allow", "allow all", "initial",
		"leave"}).Draw(t, "what"),
		rapid.IntRange(0, 100).Draw(t, "on"), rapid.Int64Range(0, 1<<17).Draw(t, "n"), rapid.Int64Range(0, 100).Draw(t,
			"less"), rapid.Bool().Draw(t, "flag")}
}

func (w *window) act(x step) {
	switch x.what {
	case "open":
		w.open(x.n, int(x.less%4), x.flag)
	case "allow all":
		w.allow(0, x.n+1)
	case "initial":
		w.begin(x.n)
	}
	if len(w.order) == 0 {
		return
	}
	id := w.order[x.on%len(w.order)]
	s := w.streams[id]
	switch {
	case x.what == "allow":
		w.allow(id, x.n+1)
	case x.what == "body" && !s.sent && !s.left:
		w.send(id, min(x.n, w.up, s.up, 16000), x.less, false)
	case x.what == "end" && !s.sent && !s.left:
		w.send(id, 0, x.less, true)
	case x.what == "leave" && !s.left && !(s.over && s.sent):
		w.mu.Lock()
		s.left = true
		w.mu.Unlock()
		w.f.must(w.f.WriteRSTStream(id, http2.ErrCodeCancel))
	}
}

// The ways in which the app treats a body.
const (
	leavesIt = iota
	readsIt
	answersFirst // and reads it then
	isNotAsked   // because the router responds itself
)

func (w *window) open(size int64, app int, bare bool) {
	method := "POST"
	if app == isNotAsked {
		method, size = "TRACE", -1
	}
	w.mu.Lock()
	id := w.f.next
	w.streams[id] = &flow{up: streamWindow, down: w.initial, app: app, size: size, sent: bare}
	w.order = append(w.order, id)
	w.mu.Unlock()
	w.f.ask(method, fmt.Sprintf("/%d/%d", app, size), bare)
}

// send sends a part of a body, with padding if there is room for it.
func (w *window) send(id uint32, n, padding int64, last bool) {
	w.mu.Lock()
	s := w.streams[id]
	whole := n + padding + 1
	if padding == 0 || whole > min(w.up, s.up) {
		padding, whole = 0, n
	}
	w.up -= whole
	s.up -= whole
	s.sent = s.sent || last
	w.mu.Unlock()
	if padding > 0 {
		w.f.must(w.f.WriteDataPadded(id, last, make([]byte, n), make([]byte, padding)))
	} else {
		w.f.must(w.f.WriteData(id, last, make([]byte, n)))
	}
}

func (w *window) allow(id uint32, n int64) {
	w.mu.Lock()
	if id == 0 {
		w.down += n
	} else {
		w.streams[id].down += n
	}
	w.mu.Unlock()
	w.f.must(w.f.WriteWindowUpdate(id, uint32(n)))
}

// begin changes the initial stream window, which may make windows negative.
func (w *window) begin(n int64) {
	w.mu.Lock()
	for _, s := range w.streams {
		s.down += n - w.initial
	}
	w.initial = n
	w.mu.Unlock()
	w.f.must(w.f.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: uint32(n)}))
}

// check compares the model with the invariants that hold at rest.
func (w *window) check() error {
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.wrong != "" {
		return errors.New(w.wrong)
	}
	for id, s := range w.streams {
		if s.app == readsIt && !s.sent && !s.left && !s.over && s.up != streamWindow {
			return fmt.Errorf("stream %d: the replica has taken all, and the client may send %d bytes", id, s.up)
		}
		if s.sent && !s.left && s.app != leavesIt && !s.over && (min(w.down, s.down) > 0 || s.got == s.size && s.size > 0) {
			return fmt.Errorf("stream %d: has %d of %d bytes, and the client would take more", id, s.got, s.size)
		}
		if s.over && s.got != s.size && s.app != isNotAsked {
			return fmt.Errorf("stream %d: ended after %d of %d bytes", id, s.got, s.size)
		}
	}
	return nil
}

// For any legal client behavior, both sides respect the other's window, every response arrives when there is room, and
// consumed window is refunded.
func TestWindowsOfHTTP2(t *testing.T) {
	app := http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		var app, size int
		_, _ = fmt.Sscanf(r.URL.Path, "/%d/%d", &app, &size)
		if app == readsIt {
			_, _ = io.Copy(io.Discard, r.Body)
		}
		if app == answersFirst {
			_ = http.NewResponseController(rw).EnableFullDuplex()
		}
		_, _ = rw.Write(make([]byte, size))
		if app == answersFirst {
			_ = http.NewResponseController(rw).Flush()
			_, _ = io.Copy(io.Discard, r.Body)
		}
	})
	rapid.Check(t, func(drawn *rapid.T) {
		steps := rapid.SliceOfN(rapid.Custom(drawStep), 30, 100).Draw(drawn, "steps")
		synctest.Test(t, func(t *testing.T) {
			serveBubble(t, app, func(t *testing.T, b *bubble) {
				c, err := b.connect2(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				w := &window{f: newFrames(t, c), up: 65535, down: 65535, initial: 65535, streams: map[uint32]*flow{}}
				if err := w.play(steps); err != nil {
					drawn.Error(err)
				}
			})
		})
	})
}

// play performs all steps, and then ends every stream.
func (w *window) play(steps []step) error {
	go w.listen()
	for _, x := range steps {
		if err := w.check(); err != nil {
			return err
		}
		w.act(x)
	}
	w.allow(0, 1<<29)
	w.begin(1 << 29)
	for _, id := range w.order {
		synctest.Wait()
		if s := w.streams[id]; !s.sent && !s.left {
			w.send(id, 0, 0, true)
		}
	}
	if err := w.check(); err != nil {
		return err
	}
	for id, s := range w.streams {
		if !s.over && !s.left {
			return fmt.Errorf("stream %d never ends", id)
		}
	}
	if w.up != clientWindow {
		return fmt.Errorf("of a window of %d bytes %d are left", clientWindow, w.up)
	}
	return nil
}
