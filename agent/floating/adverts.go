package floating

import (
	"context"
	"net"
	"time"

	"github.com/fxamacker/cbor/v2"

	"paas/cluster"
	"paas/internal/wait"
)

const (
	// silenceLimit ends a dial or a connection on which nothing happens. A new connection recovers sooner than one whose
	// retransmissions have backed off.
	silenceLimit = 2 * time.Second
	// redialDelay is well below deadAfter, so that a router which has started is soon heard.
	redialDelay = 500 * time.Millisecond
)

// Serve sends this router's adverts to another one, as a sequence of CBOR values, until conn fails or ctx ends.
func (k *Keeper) Serve(ctx context.Context, conn net.Conn) {
	out := cbor.NewEncoder(conn)
	for {
		k.mu.Lock()
		a, next := k.advert, k.published
		k.mu.Unlock()
		_ = conn.SetWriteDeadline(time.Now().Add(silenceLimit)) // if that fails, so does the write
		if out.Encode(a) != nil || a.Addresses == "" || !wait.For(ctx, next) {
			return
		}
	}
}

// follow passes the adverts of another router to the election until ctx ends.
func (t *term) follow(ctx context.Context, id cluster.NodeID) {
	for {
		dialing, cancel := context.WithTimeout(ctx, silenceLimit)
		conn, err := t.config.Dial(dialing, id)
		cancel()
		if err == nil {
			t.read(ctx, id, conn)
		}
		if wait.Sleep(ctx, redialDelay) != nil {
			return
		}
	}
}

func (t *term) read(ctx context.Context, id cluster.NodeID, conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // it ends the read
	in := cbor.NewDecoder(conn)
	for ctx.Err() == nil {
		var a advert
		_ = conn.SetReadDeadline(time.Now().Add(silenceLimit)) // if that fails, so does the read
		if in.Decode(&a) != nil {
			return
		}
		a.Claim.Node = id
		t.tell(ctx, func(now time.Time) { t.election.hear(a, now) })
	}
}
