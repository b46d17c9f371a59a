package router

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"net/url"
	"strconv"
	"sync"

	"paas/router/upstream"
	"paas/router/wire"
)

// framed is the answer of a replica that speaks HTTP/2, as gRPC servers do. net/http speaks it.
type framed struct {
	resp   *http.Response
	cancel context.CancelFunc
	answer wire.Head
	buf    []byte
	lend   *wire.Lender
	late   *lateBody // nil if there is none
	ended  bool
}

// askFramed sends a request over HTTP/2, and once more if the connection was not new and ended without
// an answer, as askOne does.
func (r *Router) askFramed(ex *exchange, up *upstream.Replica, q *request) (reply, error) {
	a, reused, err := r.askStream(ex, up, q)
	if !broke(q, err) {
		return a, err
	}
	if reused && q.repeats {
		var dial *upstream.DialError
		if a, _, err = r.askStream(ex, up, q); !broke(q, err) && !errors.As(err, &dial) {
			return a, err
		}
	}
	return nil, &takenError{err}
}

// broke reports whether a replica may have taken a request that failed with err, and works on it no more.
func broke(q *request, err error) bool {
	var dial *upstream.DialError
	var timeout net.Error
	return err != nil && q.pace.why() == notEnded && !errors.As(err, &dial) && !(errors.As(err, &timeout) && timeout.Timeout())
}

// askStream sends a request on a stream of its own. reused says that the connection had served others.
func (r *Router) askStream(ex *exchange, up *upstream.Replica, q *request) (a reply, reused bool, err error) {
	ctx, cancel := context.WithCancel(context.Background())
	f := &framed{cancel: cancel, lend: &r.lend}
	early := hints{tell: q.client.early}
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { reused = c.Reused }, Got1xxResponse: func(status int, h textproto.MIMEHeader) error {
		if status != http.StatusSwitchingProtocols {
			early.add(headOf(status, http.Header(h), -1))
		}
		return nil
	}})
	req, err := framedRequest(q)
	if err != nil {
		cancel()
		return nil, false, err
	}
	req = req.WithContext(ctx)
	if q.upload != nil {
		reader, writer := io.Pipe()
		f.late = &lateBody{PipeReader: reader, begin: func() { q.upload(&pipedBody{writer, req.Trailer}) }}
		req.Body = f.late
	} else {
		q.pace.asked.Store(max(1, int64(r.clock.Now())))
	}
	if ex.grpc {
		q.pace.asked.Store(-1) // a call may wait for its first event: Limits.Idle counts
	}
	q.pace.on(f)
	pool := up.H2C()
	if ex.grpc {
		pool = up.GRPC()
	}
	resp, err := pool.RoundTrip(req)
	early.end()
	if err != nil {
		q.pace.off()
		f.Interrupt()
		return nil, reused, err
	}
	f.resp, f.answer, f.ended = resp, *headOf(resp.StatusCode, resp.Header, resp.ContentLength), resp.ContentLength == 0
	return f, reused, nil
}

// framedRequest translates a request that was written for HTTP/1.
func framedRequest(q *request) (*http.Request, error) {
	in, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(bytes.Clone(q.out))))
	if err != nil {
		return nil, err
	}
	out := &http.Request{Method: in.Method, URL: &url.URL{Scheme: "http", Host: "replica"}, Host: in.Host, Header: in.Header,
		Body: in.Body, ContentLength: in.ContentLength, Trailer: in.Trailer}
	setTarget(out.URL, in)
	return out, nil
}

// headOf translates a head that came over HTTP/2.
func headOf(status int, fields http.Header, length int64) *wire.Head {
	h := &wire.Head{Status: status, Line: []byte(strconv.Itoa(status) + " " + http.StatusText(status)), Minor: 1, Length: length}
	for name, values := range fields {
		for _, v := range values {
			f := wire.Field{Name: []byte(name), Value: []byte(v), Kind: wire.KindOf([]byte(name))}
			h.Dated = h.Dated || f.Kind == wire.Date
			h.Fields = append(h.Fields, f)
		}
	}
	return h
}

// Interrupt also keeps an upload from beginning: the client's connection may serve another request by then.
func (f *framed) Interrupt() {
	f.cancel()
	if f.late != nil {
		f.late.once.Do(func() {})
	}
}

func (f *framed) Head() *wire.Head             { return &f.answer }
func (f *framed) ReadHead(method []byte) error { return errors.ErrUnsupported } // early took those before

func (f *framed) Part(wait bool) (data []byte, done bool, err error) {
	if f.ended || !wait {
		return nil, f.ended, nil
	}
	if f.buf == nil {
		f.buf = f.lend.Big()
	}
	n, err := f.resp.Body.Read(f.buf)
	f.ended = err == io.EOF
	if err != nil && !f.ended {
		return nil, false, err
	}
	return f.buf[:n], f.ended, nil
}

func (f *framed) Trailers() (lines []byte) {
	for name, values := range f.resp.Trailer {
		for _, v := range values {
			lines = wire.AppendField(lines, []byte(name), []byte(v))
		}
	}
	return lines
}

func (f *framed) Done(bool) {
	_ = f.resp.Body.Close()
	f.cancel()
	f.lend.Put(f.buf)
	f.buf = nil
}

// lateBody begins the upload when the first byte is wanted: the replica is connected then, and
// before that the request may still go to another one.
type lateBody struct {
	*io.PipeReader
	once  sync.Once
	begin func()
}

func (b *lateBody) Read(p []byte) (int, error) {
	b.once.Do(b.begin)
	return b.PipeReader.Read(p)
}

// pipedBody hands a request's body to net/http.
type pipedBody struct {
	*io.PipeWriter
	announced http.Header // trailers that the request's head names
}

func (b *pipedBody) end(trailers []byte) error {
	for line := range bytes.Lines(trailers) {
		name, value, _ := bytes.Cut(bytes.TrimRight(line, "\r\n"), []byte(":"))
		key := http.CanonicalHeaderKey(string(name))
		if _, ok := b.announced[key]; ok {
			b.announced[key] = append(b.announced[key], string(bytes.TrimSpace(value)))
		}
	}
	return b.Close()
}

// hints hands on the answers with a status of 1xx that come over HTTP/2. A client may take them
// slowly, and the connection to the replica, which other requests share, must not wait for it.
type hints struct {
	tell func(*wire.Head)

	mu    sync.Mutex
	heads chan *wire.Head // nil until there is one
	told  chan struct{}   // closed after the last one
	over  bool
}

// add hands on one, unless many wait.
func (h *hints) add(head *wire.Head) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.over {
		return
	}
	if h.heads == nil {
		h.heads, h.told = make(chan *wire.Head, 8), make(chan struct{})
		go func() {
			defer close(h.told)
			for head := range h.heads {
				h.tell(head)
			}
		}()
	}
	select {
	case h.heads <- head:
	default:
	}
}

// end waits until the client has them all. Later ones are dropped.
func (h *hints) end() {
	h.mu.Lock()
	h.over = true
	if h.heads != nil {
		close(h.heads)
	}
	h.mu.Unlock()
	if h.told != nil {
		<-h.told
	}
}
