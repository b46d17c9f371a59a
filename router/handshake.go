package router

import (
	"context"
	"crypto/tls"
	"errors"
	"runtime"
	"sync/atomic"
	"time"

	"paas/router/socket"
)

const (
	// handshakesPerCPU is how many handshakes may compete for each processor: about 10 ms of work.
	handshakesPerCPU = 16
	// handshakeStretch times Limits.Handshake limits a handshake during which the queue was full.
	handshakeStretch = 3
)

var (
	errHandshakeQueueFull = errors.New("too many handshakes are waiting")
	errHandshakeAbandoned = errors.New("the client left during the handshake")
)

// handshakeQueue starts the key exchanges of new connections in order, a few at a time. Otherwise thousands of them
// would stand between the processors and every other goroutine: requests, health checks and the node's heartbeats.
type handshakeQueue struct {
	slots   chan struct{}
	limit   int64 // of waiting
	waiting atomic.Int64
	delayed atomic.Uint64 // counts the handshakes that found no free slot
}

// gotHelloKey is the context key of an *atomic.Bool that wait sets for complete.
type gotHelloKey struct{}

func newHandshakeQueue(limit int) *handshakeQueue {
	return &handshakeQueue{limit: int64(limit), slots: make(chan struct{}, handshakesPerCPU*runtime.GOMAXPROCS(0))}
}

// complete runs a handshake within limit. An overloaded router allows more time, because it cannot tell a slow client
// from its own delays. A client that has sent no hello was not delayed by the queue.
func (q *handshakeQueue) complete(ctx context.Context, c *tls.Conn, limit time.Duration) error {
	var gotHello atomic.Bool
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, gotHelloKey{}, &gotHello), handshakeStretch*limit)
	defer cancel()
	before := q.delayed.Load()
	defer time.AfterFunc(limit, func() {
		if !gotHello.Load() || q.delayed.Load() == before {
			cancel()
		}
	}).Stop()
	return c.HandshakeContext(ctx)
}

// wait is a tls.Config.GetConfigForClient. A handshake holds its slot only while it waits for a processor, so neither a
// slow client nor a missing certificate can block the queue.
func (q *handshakeQueue) wait(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	ctx := hello.Context()
	if gotHello, ok := ctx.Value(gotHelloKey{}).(*atomic.Bool); ok {
		gotHello.Store(true)
	}
	defer q.waiting.Add(-1)
	if q.waiting.Add(1) > q.limit {
		return nil, errHandshakeQueueFull
	}
	if len(q.slots) == cap(q.slots) {
		q.delayed.Add(1)
	}
	select {
	case q.slots <- struct{}{}:
		runtime.Gosched()
		<-q.slots
		if socket.HungUp(hello.Conn) {
			return nil, errHandshakeAbandoned
		}
		return nil, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
