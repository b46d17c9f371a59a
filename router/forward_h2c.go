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

// h2cReply is a response from a replica that speaks HTTP/2, such as a gRPC server. net/http implements the protocol.
type h2cReply struct {
	resp    *http.Response
	replica *upstream.Replica
	cancel  context.CancelFunc
	head    wire.Head
	buf     []byte
	buffers *wire.BufferPool
	late    *lazyBody // nil without a streamed request body
	ended   bool
}

// sendH2C sends a request over HTTP/2. Like sendTo, it retries once if a reused connection ends without a response.
func (r *Router) sendH2C(ex *exchange, up *upstream.Replica, q *request) (reply, error) {
	a, reused, err := r.sendStream(ex, up, q)
	if !diedWithRequest(q, err) {
		return a, err
	}
	if reused && q.repeats {
		var dial *upstream.DialError
		if a, _, err = r.sendStream(ex, up, q); !diedWithRequest(q, err) && !errors.As(err, &dial) {
			return a, err
		}
	}
	return nil, &takenError{err}
}

// diedWithRequest reports whether a replica may have read the request that failed with err, and has stopped working on
// it.
func diedWithRequest(q *request, err error) bool {
	var dial *upstream.DialError
	var timeout net.Error
	return err != nil && q.progress.endCause() == notEnded && !errors.As(err, &dial) &&
		!(errors.As(err, &timeout) && timeout.Timeout())
}

// sendStream sends a request on a new stream. reused reports whether the connection had served other requests.
func (r *Router) sendStream(ex *exchange, up *upstream.Replica, q *request) (a reply, reused bool, err error) {
	ctx, cancel := context.WithCancel(context.Background())
	f := &h2cReply{replica: up, cancel: cancel, buffers: &r.lend}
	early := interimRelay{forward: q.client.sendInterim}
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(c httptrace.GotConnInfo) { reused = c.Reused },
		Got1xxResponse: func(status int, h textproto.MIMEHeader) error {
			if status != http.StatusSwitchingProtocols {
				early.add(headOf(status, http.Header(h), -1))
			}
			return nil
		},
	})
	req, err := h2cRequest(q)
	if err != nil {
		cancel()
		return nil, false, err
	}
	req = req.WithContext(ctx)
	if q.upload != nil {
		reader, writer := io.Pipe()
		f.late = &lazyBody{PipeReader: reader, begin: func() { q.upload(&pipedBody{writer, req.Trailer}) }}
		req.Body = f.late
	} else {
		q.progress.requestSent.Store(max(1, int64(r.clock.Now())))
	}
	if ex.grpc && ex.policy.ownTimeout() == 0 {
		q.progress.requestSent.Store(-1) // a call may wait for its first event; Limits.Idle applies
	}
	q.progress.waitOn(f)
	resp, err := up.H2C().RoundTrip(req)
	early.end()
	if err != nil {
		q.progress.stopWaiting()
		f.Interrupt()
		return nil, reused, err
	}
	f.resp, f.head, f.ended = resp, *headOf(resp.StatusCode, resp.Header, resp.ContentLength), resp.ContentLength == 0
	return f, reused, nil
}

// h2cRequest converts a request from its HTTP/1 form.
func h2cRequest(q *request) (*http.Request, error) {
	in, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(bytes.Clone(q.out))))
	if err != nil {
		return nil, err
	}
	out := &http.Request{Method: in.Method, URL: &url.URL{Scheme: "http", Host: "replica"}, Host: in.Host, Header: in.Header,
		Body: in.Body, ContentLength: in.ContentLength, Trailer: in.Trailer}
	setTarget(out.URL, in)
	return out, nil
}

// headOf converts a head that arrived over HTTP/2.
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

// Interrupt also prevents the upload from starting, because the client's connection may be serving another request by
// then.
func (f *h2cReply) Interrupt() {
	f.cancel()
	if f.late != nil {
		f.late.once.Do(func() {})
	}
}

func (f *h2cReply) Head() *wire.Head             { return &f.head }
func (f *h2cReply) ReadHead(method []byte) error { return errors.ErrUnsupported } // 1xx heads go to the interimReceiver

func (f *h2cReply) Part(wait bool) (data []byte, done bool, err error) {
	if f.ended || !wait {
		return nil, f.ended, nil
	}
	if f.buf == nil {
		f.buf = f.buffers.Big()
	}
	n, err := f.resp.Body.Read(f.buf)
	f.ended = err == io.EOF
	if err != nil && !f.ended {
		return nil, false, err
	}
	f.replica.NoteTransfer()
	return f.buf[:n], f.ended, nil
}

func (f *h2cReply) Trailers() (lines []byte) {
	for name, values := range f.resp.Trailer {
		for _, v := range values {
			lines = wire.AppendField(lines, []byte(name), []byte(v))
		}
	}
	return lines
}

func (f *h2cReply) Done(bool) {
	_ = f.resp.Body.Close()
	f.cancel()
	f.buffers.Put(f.buf)
	f.buf = nil
}

// lazyBody starts the upload at the first Read, when the replica is connected. Until then the request can still go to
// another replica.
type lazyBody struct {
	*io.PipeReader
	once  sync.Once
	begin func()
}

func (b *lazyBody) Read(p []byte) (int, error) {
	b.once.Do(b.begin)
	return b.PipeReader.Read(p)
}

// pipedBody hands a request's body to net/http.
type pipedBody struct {
	*io.PipeWriter
	announced http.Header // the trailers that the request announced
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

// interimRelay forwards the 1xx responses that arrive over HTTP/2. It decouples a slow client from the replica's
// connection, which other requests share.
type interimRelay struct {
	forward func(*wire.Head)

	mu        sync.Mutex
	heads     chan *wire.Head // nil until the first head
	forwarded chan struct{}   // closed after the last head is forwarded
	over      bool
}

// add queues a head, or drops it if the queue is full.
func (h *interimRelay) add(head *wire.Head) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.over {
		return
	}
	if h.heads == nil {
		h.heads, h.forwarded = make(chan *wire.Head, 8), make(chan struct{})
		go func() {
			defer close(h.forwarded)
			for head := range h.heads {
				h.forward(head)
			}
		}()
	}
	select {
	case h.heads <- head:
	default:
	}
}

// end waits until the queued heads are forwarded. Later ones are dropped.
func (h *interimRelay) end() {
	h.mu.Lock()
	h.over = true
	if h.heads != nil {
		close(h.heads)
	}
	h.mu.Unlock()
	if h.forwarded != nil {
		<-h.forwarded
	}
}
