package udp

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"paas/internal/wait"
)

const (
	// waitTime limits how long a datagram waits for a healthy replica, and roundPause is the delay between attempts.
	waitTime   = 10 * time.Second
	roundPause = 200 * time.Millisecond
	// lingerTime is how long the former replica of a flow can still reply.
	lingerTime = 2 * time.Second
)

// ErrNoReplica is the result of a Path.Dial that may succeed later.
var ErrNoReplica = errors.New("no replica is healthy")

// flow forwards the datagrams of one client.
type flow struct {
	path      Path
	owner     *owner
	queue     chan []byte
	cancel    context.CancelFunc
	receivers sync.WaitGroup

	replied, established atomic.Bool
	expiry               *time.Timer

	// Used only by run.
	conn      Conn
	closeConn context.CancelFunc
}

// run sends the queued datagrams until the flow expires or fails.
func (f *flow) run(ctx context.Context) {
	f.expiry = time.NewTimer(shortIdle)
	defer f.expiry.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.expiry.C:
			return
		case datagram := <-f.queue:
			err := f.send(ctx, datagram)
			f.owner.queuedBytes.Add(-int64(len(datagram)))
			if err != nil {
				return
			}
			f.postponeExpiry()
		}
	}
}

func (f *flow) postponeExpiry() {
	if f.established.Load() {
		f.expiry.Reset(longIdle)
	} else {
		f.expiry.Reset(shortIdle)
	}
}

// send delivers a datagram, over a new Conn if the current one fails.
func (f *flow) send(ctx context.Context, datagram []byte) error {
	if f.conn != nil {
		if f.conn.Send(datagram) == nil {
			return nil
		}
		time.AfterFunc(lingerTime, f.closeConn)
	}
	conn, err := f.dial(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	f.conn, f.closeConn = conn, cancel
	f.receivers.Go(func() {
		defer cancel()
		f.receive(ctx, conn)
	})
	return conn.Send(datagram)
}

// dial connects to a replica, and waits a while for one.
func (f *flow) dial(ctx context.Context) (Conn, error) {
	waiting, cancel := context.WithTimeout(ctx, waitTime)
	defer cancel()
	for {
		select {
		case f.owner.dials <- struct{}{}:
		case <-waiting.Done():
			return nil, waiting.Err()
		}
		conn, err := f.path.Dial(ctx)
		<-f.owner.dials
		if !errors.Is(err, ErrNoReplica) || wait.Sleep(waiting, roundPause) != nil {
			return conn, err
		}
	}
}

// receive passes a replica's datagrams to the client until conn fails or ctx ends. It closes conn.
func (f *flow) receive(ctx context.Context, conn Conn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	for {
		datagram, err := conn.Receive()
		if err != nil {
			return
		}
		f.replied.Store(true)
		f.postponeExpiry()
		if f.path.Reply(datagram) != nil {
			f.cancel()
			return
		}
	}
}
