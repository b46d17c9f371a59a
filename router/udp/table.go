package udp

import (
	"bytes"
	"container/list"
	"context"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// A flow expires after shortIdle without a datagram, and an established one after longIdle. These are the times of
	// Linux's connection tracking, after which the firewall would refuse a replica's datagrams anyway.
	shortIdle = 30 * time.Second
	longIdle  = 2 * time.Minute
	// queueLength limits the waiting datagrams of a flow, and queueBytes those of an owner.
	queueLength = 256
	queueBytes  = 4 << 20
	// maxDials limits an owner's concurrent dials, each of which may be a TLS handshake.
	maxDials = 32
)

// Path tells a flow where its datagrams go.
type Path struct {
	// Owner names those who share a part of the table, such as the clients of one app.
	Owner string
	// Dial connects to a replica, at the first datagram and whenever the last Conn has failed. Its context lasts as long
	// as the flow. After ErrNoReplica it is called again for a while, and any other error ends the flow.
	Dial func(context.Context) (Conn, error)
	// Reply sends a datagram to the client. It must be safe for concurrent use. An error ends the flow.
	Reply func([]byte) error
	// Ended is called when the flow has ended. It may be nil.
	Ended func()
}

// Table holds a limited number of flows. It is safe for concurrent use.
//
// An owner's flows grow only while it has fewer than are free, as in tcp.Limiter. After that, a new flow replaces the
// owner's least recently used one. Established flows, whose clients have sent again after a reply, are spared while they
// are at most 3/4 of the owner's. So single queries and forged addresses do not interrupt sessions.
type Table[K comparable] struct {
	limit int
	work  sync.WaitGroup

	mu     sync.Mutex
	flows  map[K]*entry[K]
	owners map[string]*owner
}

// owner is the part of a Table that belongs to one Path.Owner.
type owner struct {
	tentative, established list.List // of *entry, the most recently used first
	queuedBytes            atomic.Int64
	dials                  chan struct{}
}

func (o *owner) flows() int { return o.tentative.Len() + o.established.Len() }

type entry[K comparable] struct {
	flow
	key     K
	list    *list.List
	element *list.Element
}

// NewTable returns a Table for limit flows.
func NewTable[K comparable](limit int) *Table[K] {
	return &Table[K]{limit: limit, flows: map[K]*entry[K]{}, owners: map[string]*owner{}}
}

// Send queues a copy of a client's datagram, or drops it if a limit is reached. It never blocks. If key has no flow, it
// starts one on path(), which ends with ctx at the latest.
func (t *Table[K]) Send(ctx context.Context, key K, datagram []byte, path func() Path) {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.flows[key]
	if e == nil {
		if e = t.start(ctx, key, path()); e == nil {
			return
		}
	}
	if e.replied.Load() && !e.established.Swap(true) {
		e.list.Remove(e.element)
		e.list, e.element = &e.owner.established, e.owner.established.PushFront(e)
	}
	e.list.MoveToFront(e.element)
	if len(e.queue) < queueLength && e.owner.queuedBytes.Load() < queueBytes {
		e.owner.queuedBytes.Add(int64(len(datagram)))
		e.queue <- bytes.Clone(datagram)
	}
}

// Admits reports whether Send would now start a flow for an owner.
func (t *Table[K]) Admits(owner string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.owners[owner] != nil || len(t.flows) < t.limit
}

// start adds a flow, or returns nil if other owners fill the table. t.mu must be held.
func (t *Table[K]) start(ctx context.Context, key K, path Path) *entry[K] {
	if path.Ended == nil {
		path.Ended = func() {}
	}
	o, free := t.owners[path.Owner], t.limit-len(t.flows)
	switch {
	case o == nil && free <= 0:
		path.Ended()
		return nil
	case o == nil:
		o = &owner{dials: make(chan struct{}, maxDials)}
	case o.flows() < free:
	case o.tentative.Len()*4 >= o.flows():
		t.remove(o.tentative.Back().Value.(*entry[K]))
	default:
		t.remove(o.established.Back().Value.(*entry[K]))
	}
	ctx, cancel := context.WithCancel(ctx)
	e := &entry[K]{key: key, list: &o.tentative,
		flow: flow{path: path, owner: o, cancel: cancel, queue: make(chan []byte, queueLength)}}
	t.flows[key], t.owners[path.Owner], e.element = e, o, e.list.PushFront(e)
	t.work.Go(func() {
		e.run(ctx)
		t.mu.Lock()
		t.remove(e)
		t.mu.Unlock()
		for len(e.queue) > 0 {
			o.queuedBytes.Add(-int64(len(<-e.queue)))
		}
		path.Ended()
		e.receivers.Wait()
	})
	return e
}

// remove ends a flow. t.mu must be held.
func (t *Table[K]) remove(e *entry[K]) {
	if t.flows[e.key] != e {
		return
	}
	e.cancel()
	delete(t.flows, e.key)
	e.list.Remove(e.element)
	if e.owner.flows() == 0 {
		delete(t.owners, e.path.Owner)
	}
}

// Wait returns when all flows have ended. No call of Send may overlap with it.
func (t *Table[K]) Wait() { t.work.Wait() }
