package router

import (
	"context"
	"crypto/tls"
	"runtime"
	"time"
)

const (
	// handshakesPerCPU is how many handshakes may compete for each processor: about 10 ms of work.
	handshakesPerCPU = 16
	// handshakeStretch times Limits.Handshake limits a handshake including its wait in the queue.
	handshakeStretch = 3
)

// handshakeQueue starts the key exchanges of new connections in order, a few at a time. Otherwise thousands of them
// would stand between the processors and every other goroutine: requests, health checks and the node's heartbeats.
type handshakeQueue chan struct{}

func newHandshakeQueue() handshakeQueue {
	return make(handshakeQueue, handshakesPerCPU*runtime.GOMAXPROCS(0))
}

// handshakeTimer ends a handshake whose client is too slow. It is a value of the handshake's context.
type handshakeTimer struct {
	*time.Timer
	due time.Time
}

type handshakeTimerKey struct{}

// handshakeWithin completes a handshake within limit, not counting its wait in a handshakeQueue.
func handshakeWithin(ctx context.Context, c *tls.Conn, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, handshakeStretch*limit)
	defer cancel()
	timer := handshakeTimer{time.AfterFunc(limit, cancel), time.Now().Add(limit)}
	defer timer.Stop()
	return c.HandshakeContext(context.WithValue(ctx, handshakeTimerKey{}, timer))
}

// wait is a tls.Config.GetConfigForClient. A handshake holds its slot only while it waits for a processor, so neither a
// slow client nor a missing certificate can block the queue.
func (q handshakeQueue) wait(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	ctx := hello.Context()
	if timer, ok := ctx.Value(handshakeTimerKey{}).(handshakeTimer); ok && timer.Stop() {
		defer timer.Reset(time.Until(timer.due))
	}
	select {
	case q <- struct{}{}:
		runtime.Gosched()
		<-q
		return nil, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
