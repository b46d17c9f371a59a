package mesh

import (
	"context"
	"errors"
	"net"
	"os"
	"runtime"
	"time"
)

const (
	// maxTurns limits the handshakes that start in one round of the Go scheduler.
	maxTurns = 8
	// hangUpCheck is the deadline of a read that only looks for the end of a connection.
	hangUpCheck = time.Millisecond
)

var (
	errOverloaded = errors.New("too many nodes are connecting")
	errHungUp     = errors.New("the client did not wait for the server's hello")
)

// admission queues the TLS handshakes of sessions. All agents connect at once after an election. A server that started
// all of their handshakes would finish few before the agents give up, and would delay Raft and open sessions meanwhile.
//
// The clients are not authenticated yet. So a turn never waits for its client, and only a lack of CPU time slows the queue.
type admission struct {
	turns chan struct{} // a semaphore
	// pending has the connections from their ClientHello to the end of their handshake.
	pending doorstep
}

func newAdmission() *admission { return &admission{turns: make(chan struct{}, maxTurns)} }

// await returns nil when the server should respond to the ClientHello that it has read from conn. It gives up after half
// of the DialTimeout for that many nodes, because the agent needs the rest. The caller removes conn from pending.
func (a *admission) await(ctx context.Context, conn net.Conn, nodes int) error {
	a.pending.enter(conn, nodes)
	select {
	case a.turns <- struct{}{}:
		defer func() { <-a.turns }()
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(DialTimeout(nodes) / 2):
		return errOverloaded
	}
	// The agent may have given up while conn was in the listener's backlog. One that still waits sends nothing.
	_ = conn.SetReadDeadline(time.Now().Add(hangUpCheck)) // the read fails too
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		return errHungUp
	}
	runtime.Gosched() // work that has begun goes first
	return conn.SetReadDeadline(time.Time{})
}
