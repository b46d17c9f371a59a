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

// request holds one request in the form that a replica gets.
type request struct {
	method  []byte
	out     []byte // the head as a replica gets it over HTTP/1, and the body if it is small
	chunked bool   // the body has no length
	repeats bool   // it may be sent again when it is unclear what became of it
	// upload streams the body in a goroutine of its own, because a replica may answer before it
	// has all; nil if out holds the whole request.
	upload func(to body)
	client earlyTaker
	pace   *pace
}

// earlyTaker is told of answers with a status of 1xx that come over HTTP/2.
type earlyTaker interface{ early(h *wire.Head) }

// body takes the body of a request on its way to a replica.
type body interface {
	io.Writer
	// end is called after the last byte, with complete lines of trailers.
	end(trailers []byte) error
}

// reply is an answer on its way from a replica, and what it comes on.
type reply interface {
	interrupter
	// Head is the head that was read last. It is good until part waits.
	Head() *wire.Head
	// ReadHead reads the head that follows one with a status of 1xx.
	ReadHead(method []byte) error
	// Part returns the next bytes of the body, which are good until the next call. done comes
	// with the last ones or after them. Without wait it returns none if none are here yet.
	Part(wait bool) (data []byte, done bool, err error)
	// Trailers are complete lines, good when the body is done.
	Trailers() []byte
	// Done ends the exchange; whole says whether the answer was read to its end.
	Done(whole bool)
}

var errEnded = errors.New("the exchange was ended before a replica was asked")

// forward sends a request to a replica, and once more to another one if the first failed in a way
// that cannot have had an effect.
func (r *Router) forward(ex *exchange, q *request) (reply, error) {
	ex.load.requests.Add(1)
	var tried []*upstream.Replica
	var last error
	for {
		if q.pace.why() != notEnded {
			return nil, errEnded
		}
		up, err := r.find(ex, q.pace, tried)
		if err != nil {
			if last != nil {
				err = last // there is no other replica
			}
			return nil, err
		}
		ex.send(up)
		a, err := r.askOne(ex, up, q)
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
func (r *Router) find(ex *exchange, p *pace, tried []*upstream.Replica) (*upstream.Replica, error) {
	if up, err := r.chooseNow(ex, tried); !waits(err) {
		return up, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	p.asked.Store(0) // whoever was asked before is out of it
	p.on(waiter(cancel))
	defer p.off()
	up, err := r.queue(ctx, ex)
	p.moved.Store(int64(r.clock.Now()))
	return up, err
}

// waiter interrupts an exchange that waits for a replica.
type waiter context.CancelFunc

func (w waiter) Interrupt() { w() }

// askOne asks one replica. A connection that the replica closed while it was idle says nothing
// about the replica, so another one is used.
func (r *Router) askOne(ex *exchange, up *upstream.Replica, q *request) (reply, error) {
	if ex.grpc || up.Protocol == cluster.ProtocolH2C && !ex.upgrade { // HTTP/2 has no upgrades, WebSockets among them
		return r.askFramed(ex, up, q)
	}
	for {
		c, err := up.Conn(q.upload == nil)
		if err != nil {
			return nil, err
		}
		stale, err := r.sendOn(c, q)
		if err == nil {
			return c, nil
		}
		unsent := c.Reused() && errors.Is(err, socket.ErrNotIdle)
		switch {
		case q.pace.why() != notEnded || !unsent && (!stale || !q.repeats):
			return nil, err
		case !unsent && !unread(err):
			return r.askAfresh(up, q)
		}
	}
}

// askAfresh asks a replica once more that closed an idle connection when a request came on it. Either
// it was about to close it anyway, or the request made it end: then it refuses connections by now, or
// breaks the new one as well.
func (r *Router) askAfresh(up *upstream.Replica, q *request) (reply, error) {
	c, err := up.Dial()
	if err != nil {
		return nil, &takenError{err}
	}
	if _, err = r.sendOn(c, q); err == nil {
		return c, nil
	}
	if q.pace.why() == notEnded {
		err = &takenError{err}
	}
	return nil, err
}

// sendOn sends a request over HTTP/1 and waits for the head of the response. On failure it closes the connection, and
// stale reports whether that had been idle and delivered no byte of a response.
func (r *Router) sendOn(c *upstream.Conn, q *request) (stale bool, err error) {
	q.pace.on(c)
	if err = r.roundTrip1(c, q); err == nil {
		return false, nil
	}
	stale = c.Stale()
	q.pace.off()
	c.Done(false)
	return stale, err
}

// roundTrip1 writes a request and reads the head of its response.
func (r *Router) roundTrip1(c *upstream.Conn, q *request) error {
	if q.upload == nil && c.CanRoundTrip() {
		q.pace.asked.Store(max(1, int64(r.clock.Now())))
		return c.RoundTrip(q.out, q.method)
	}
	if _, err := c.NetConn().Write(q.out); err != nil {
		return err
	}
	if q.upload != nil {
		q.upload(&linkBody{conn: c.NetConn(), chunked: q.chunked})
	} else {
		q.pace.asked.Store(max(1, int64(r.clock.Now())))
	}
	return c.ReadHead(q.method)
}

// linkBody writes a request's body to a replica over HTTP/1.
type linkBody struct {
	conn    net.Conn
	chunked bool
	buf     []byte
}

func (b *linkBody) Write(p []byte) (int, error) {
	if !b.chunked {
		return b.conn.Write(p)
	}
	b.buf = wire.AppendChunk(b.buf[:0], p)
	_, err := b.conn.Write(b.buf)
	return len(p), err
}

func (b *linkBody) end(trailers []byte) error {
	if !b.chunked {
		return nil
	}
	_, err := b.conn.Write(wire.AppendLast(b.buf[:0], trailers))
	return err
}

const (
	// maxAttempts: one retry.
	maxAttempts = 2
	// maxConnects is how many replicas are tried while none took the connection:
	// nothing was sent, and each failure leaves that replica out for the others.
	maxConnects = 3
)

// takenError says that a replica took a request and ended the connection without an answer. The
// request may be the reason, so no other replica gets it.
type takenError struct{ err error }

func (e *takenError) Error() string {
	return "the replica took the request and did not answer: " + e.err.Error()
}

func (e *takenError) Unwrap() error { return e.err }

// unread reports whether a connection over HTTP/1 broke for another reason than the request. A kernel
// resets a connection that is closed with unread bytes, and says an orderly good-bye for a program that
// ends after it has read all. A tunnel that breaks off says none either.
func unread(err error) bool {
	var host *upstream.HostError
	return errors.As(err, &host) || errors.Is(err, socket.ErrNotIdle) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, io.ErrUnexpectedEOF)
}

// mayRepeat reports whether a failed request may go to another replica.
func mayRepeat(q *request, err error, attempts int) bool {
	var taken *takenError
	var host *upstream.HostError
	var dial *upstream.DialError
	var timeout net.Error
	died := errors.As(err, &taken) && !errors.As(err, &host) // no request ends a host
	switch {
	case q.pace.why() != notEnded || died:
		return false
	case errors.As(err, &dial): // nothing was sent, or it may be repeated
		return attempts < maxConnects
	case errors.As(err, &timeout) && timeout.Timeout():
		return false // the replica may still be working on it
	}
	return attempts < maxAttempts && q.repeats && unread(err)
}

// idempotent methods may be repeated (RFC 9110, 9.2.2).
func idempotent(method string) bool {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodOptions, http.MethodPut, http.MethodDelete:
		return true
	}
	return false
}
