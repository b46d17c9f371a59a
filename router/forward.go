package router

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"syscall"
	"time"

	"paas/cluster"
	"paas/router/socket"
	"paas/router/upstream"
	"paas/router/wire"
)

// request is a request in the form that is sent to a replica.
type request struct {
	method  []byte
	out     []byte // the HTTP/1 head, and the body if it is small
	chunked bool   // the body has no length
	repeats bool   // it may be retried when its outcome is unknown
	// upload streams the body in a new goroutine, because a replica may respond before it has read everything. It is
	// nil if out holds the whole request.
	upload   func(to body)
	client   interimReceiver
	progress *progressTimer
}

// interimReceiver receives the 1xx responses that arrive from a replica over HTTP/2.
type interimReceiver interface{ sendInterim(h *wire.Head) }

// body is the destination of a request body on its way to a replica.
type body interface {
	io.Writer
	// end is called after the last byte, with the trailer lines.
	end(trailers []byte) error
}

// reply is a response that is being read, from a replica or from the cache.
type reply interface {
	interrupter
	// Head returns the head that was read last. It is valid until Part waits.
	Head() *wire.Head
	// ReadHead reads the head that follows a 1xx head.
	ReadHead(method []byte) error
	// Part returns the next bytes of the body, which are valid until the next call. done is set with or after the last
	// bytes. Unless wait is set, it returns no data if none is buffered.
	Part(wait bool) (data []byte, done bool, err error)
	// Trailers returns the trailer lines after the body is done.
	Trailers() []byte
	// Done ends the exchange. whole reports whether the response was read to its end.
	Done(whole bool)
}

var errEnded = errors.New("the request was aborted before it was forwarded")

// forward sends a request to a replica, and retries on another one if the failed attempt cannot have had an effect.
func (r *Router) forward(ex *exchange, q *request) (reply, error) {
	ex.load.requests.Add(1)
	var tried []*upstream.Replica
	var last error
	for {
		if q.progress.endCause() != notEnded {
			return nil, errEnded
		}
		up, err := r.find(ex, q.progress, tried)
		if err != nil && upstream.Abandoned(last) { // no other host has a replica, so the slow one is the best
			up, err = r.find(ex, q.progress, tried[:len(tried)-1])
		}
		if err != nil {
			if last != nil {
				err = last // there is no other replica
			}
			return nil, err
		}
		ex.send(up)
		a, err := r.sendTo(ex, up, q)
		if err == nil {
			up.Succeeded()
			return a, nil
		}
		r.replicas.Failed(up, err)
		tried, last = append(tried, up), err
		if !mayRepeat(q, err, len(tried)) {
			return nil, err
		}
		ex.delay = time.Since(ex.start)
		r.counters.retries.Add(1)
	}
}

// find chooses a replica, and waits for one if the app sleeps or all are full.
func (r *Router) find(ex *exchange, p *progressTimer, tried []*upstream.Replica) (*upstream.Replica, error) {
	if up, err := r.chooseNow(ex, tried); !mustQueue(err) {
		return up, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	p.requestSent.Store(0) // the previous attempt no longer counts
	p.waitOn(waiter(cancel))
	defer p.stopWaiting()
	up, err := r.queue(ctx, ex)
	p.lastActivity.Store(int64(r.clock.Now()))
	return up, err
}

// waiter interrupts an exchange that waits for a replica.
type waiter context.CancelFunc

func (w waiter) Interrupt() { w() }

// sendTo sends a request to one replica. If the replica has closed an idle connection, that is no failure, and another
// connection is used.
func (r *Router) sendTo(ex *exchange, up *upstream.Replica, q *request) (reply, error) {
	if ex.grpc || up.Protocol == cluster.ProtocolH2C && !ex.upgrade { // HTTP/2 has no upgrades, so WebSockets use HTTP/1
		return r.sendH2C(ex, up, q)
	}
	for {
		c, err := connTo(ex, up, q)
		if err != nil {
			return nil, err
		}
		stale, err := r.sendOn(c, q)
		if err == nil {
			return c, nil
		}
		unsent := c.Reused() && errors.Is(err, socket.ErrNotIdle)
		switch {
		case q.progress.endCause() != notEnded || !unsent && (!stale || !q.repeats):
			return nil, err
		case !unsent && !unread(err):
			return r.resendOnNewConn(up, q)
		}
	}
}

func connTo(ex *exchange, up *upstream.Replica, q *request) (*upstream.Conn, error) {
	if ex.longLived != nil {
		return up.DialLongLived()
	}
	return up.Conn(q.upload == nil)
}

// resendOnNewConn repeats a request after the replica closed an idle connection just as the request arrived. Either the
// connection timed out anyway, or the request crashed the replica, which then refuses or breaks the new connection too.
func (r *Router) resendOnNewConn(up *upstream.Replica, q *request) (reply, error) {
	c, err := up.Dial()
	if err != nil {
		return nil, &takenError{err}
	}
	if _, err = r.sendOn(c, q); err == nil {
		return c, nil
	}
	if q.progress.endCause() == notEnded {
		err = &takenError{err}
	}
	return nil, err
}

// sendOn sends a request over HTTP/1 and waits for the head of the response. On failure it closes the connection, and
// stale reports whether that had been idle and delivered no byte of a response.
func (r *Router) sendOn(c *upstream.Conn, q *request) (stale bool, err error) {
	q.progress.waitOn(c)
	if err = r.roundTrip1(c, q); err == nil {
		return false, nil
	}
	stale = c.Stale()
	q.progress.stopWaiting()
	if why := q.progress.endCause(); q.upload == nil && (why == endedLate || why == endedGone) {
		r.replicas.Abandon(c)
	} else {
		c.Done(false)
	}
	return stale, err
}

// roundTrip1 writes a request and reads the head of its response.
func (r *Router) roundTrip1(c *upstream.Conn, q *request) error {
	if q.upload == nil && c.CanRoundTrip() {
		q.progress.requestSent.Store(max(1, int64(r.clock.Now())))
		return c.RoundTrip(q.out, q.method)
	}
	if _, err := c.NetConn().Write(q.out); err != nil {
		return err
	}
	if q.upload != nil {
		q.upload(&http1Body{conn: c.NetConn(), replica: c.Replica(), begun: time.Now(), chunked: q.chunked})
	} else {
		q.progress.requestSent.Store(max(1, int64(r.clock.Now())))
	}
	return c.ReadHead(q.method)
}

// http1Body writes a request body to a replica over HTTP/1.
type http1Body struct {
	conn    net.Conn
	replica *upstream.Replica
	begun   time.Time
	chunked bool
	buf     []byte
}

// longUpload is the age from which an upload is a sign of life. The kernel accepts a short one for a frozen process too.
const longUpload = 10 * time.Second

func (b *http1Body) Write(p []byte) (int, error) {
	if time.Since(b.begun) > longUpload {
		b.replica.NoteTransfer()
	}
	if !b.chunked {
		return b.conn.Write(p)
	}
	b.buf = wire.AppendChunk(b.buf[:0], p)
	_, err := b.conn.Write(b.buf)
	return len(p), err
}

func (b *http1Body) end(trailers []byte) error {
	if !b.chunked {
		return nil
	}
	_, err := b.conn.Write(wire.AppendLast(b.buf[:0], trailers))
	return err
}

const (
	// maxAttempts allows one retry.
	maxAttempts = 2
	// maxConnects is the number of replicas that are tried while connecting fails. Nothing was sent then, and each
	// failure ejects that replica.
	maxConnects = 3
)

// takenError means that a replica read a request and closed the connection without a response. The request may have
// crashed it, so no other replica gets the request.
type takenError struct{ err error }

func (e *takenError) Error() string {
	return "the replica accepted the request but did not respond: " + e.err.Error()
}

func (e *takenError) Unwrap() error { return e.err }

// unread reports whether an HTTP/1 connection broke for a reason other than the request. The kernel resets a connection
// that is closed with unread bytes, but sends FIN for a process that exits after reading everything. A broken tunnel
// is reset too.
func unread(err error) bool {
	var host *upstream.HostError
	return errors.As(err, &host) || errors.Is(err, socket.ErrNotIdle) || errors.Is(err, syscall.ECONNRESET) ||
		errors.Is(err, syscall.EPIPE) || errors.Is(err, io.ErrUnexpectedEOF)
}

// mayRepeat reports whether a failed request may go to another replica.
func mayRepeat(q *request, err error, attempts int) bool {
	var taken *takenError
	var host *upstream.HostError
	var dial *upstream.DialError
	var timeout net.Error
	died := errors.As(err, &taken) && !errors.As(err, &host) // a request cannot crash a host
	switch {
	case q.progress.endCause() != notEnded || died:
		return false
	case errors.As(err, &dial): // nothing was sent, or it may be repeated
		return attempts < maxConnects
	case errors.As(err, &timeout) && timeout.Timeout():
		return false // the replica may still be working on it
	}
	return attempts < maxAttempts && q.repeats && unread(err)
}

// idempotent reports whether requests with a method may be repeated (RFC 9110, 9.2.2).
func idempotent(method string) bool {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodOptions, http.MethodPut, http.MethodDelete:
		return true
	}
	return false
}
