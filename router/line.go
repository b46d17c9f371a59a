package router

import (
	"container/list"
	"sync"
	"sync/atomic"

	"paas/wait"
)

// line is the requests to one app that wait for a replica, whichever it will be: first come, first served.
// Only the first one looks for a replica, and the next one does when it has left. Those that wait count
// in Limits.InFlight, which bounds the line. The zero line is empty.
type line struct {
	length atomic.Int64
	asleep atomic.Bool // the first one waits for an app without any replica

	mu     sync.Mutex
	places list.List // of *place
}

// place is that of one request in a line.
type place struct {
	element *list.Element
	look    chan struct{} // capacity 1; sent when its request may have become the first, or there may be a replica for it
}

// join takes the last place. The caller must leave it.
func (l *line) join() *place {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := &place{look: make(chan struct{}, 1)}
	p.element = l.places.PushBack(p)
	l.length.Add(1)
	return p
}

// leave gives a place up, and lets the first one look: there may be room for more than one. It reports
// whether the line was that of a sleeping app until now.
func (l *line) leave(p *place) (woken bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.places.Remove(p.element)
	if l.length.Add(-1) == 0 {
		return l.asleep.Swap(false)
	}
	l.lookLocked()
	return false
}

// first reports whether p is the first place.
func (l *line) first(p *place) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.places.Front() == p.element
}

// moved is called after a replica has answered or lost a request: it may take another one.
func (l *line) moved() {
	if l.length.Load() == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lookLocked()
}

func (l *line) lookLocked() {
	if e := l.places.Front(); e != nil {
		wait.Notify(e.Value.(*place).look)
	}
}
