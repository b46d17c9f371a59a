package socket

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"paas/internal/wait"
)

// Tick is the interval between deadline checks, and thus the most by which a deadline is late.
const Tick = 100 * time.Millisecond

// idleTick is the interval at which a Sweeper without connections runs.
const idleTick = time.Second

// Sweeper enforces the deadlines of client connections. Moving a deadline costs one atomic store, and checking 10,000
// of them takes 0.1 ms; a timer per exchange would cost more than parsing its head.
type Sweeper struct {
	start time.Time
	now   atomic.Int64           // time since start, at most one Tick old
	date  atomic.Pointer[string] // for responses without a Date header

	idle  atomic.Bool   // there are no connections, so now and date are not kept current; written with mu held
	woken chan struct{} // capacity 1; signaled when idle ends

	draining atomic.Bool   // all connections must end soon, including future ones
	gone     chan struct{} // capacity 1; signaled by Remove while draining

	mu     sync.Mutex
	all    map[Client]struct{}
	polls  []unix.PollFd
	polled []Client
}

// Client is a client connection that a Sweeper supervises.
type Client interface {
	// Check enforces the deadlines at now. It returns the file descriptor to poll for a hangup, or -1.
	Check(now time.Duration) int32
	// Hangup is called when the peer has closed the polled socket.
	Hangup()
	// Drain closes the connection as soon as it has no request in flight.
	Drain()
	// Abort closes the connection immediately.
	Abort()
}

// NewSweeper returns a Sweeper whose clock starts now.
func NewSweeper() *Sweeper {
	s := &Sweeper{start: time.Now(), all: map[Client]struct{}{}, gone: make(chan struct{}, 1), woken: make(chan struct{}, 1)}
	s.advance()
	return s
}

// Now returns the time since NewSweeper. It is at most one Tick old.
func (s *Sweeper) Now() time.Duration {
	if s.idle.Load() {
		return time.Since(s.start)
	}
	return time.Duration(s.now.Load())
}

// Wall returns the wall-clock time that corresponds to Now.
func (s *Sweeper) Wall() time.Time { return s.start.Add(s.Now()) }

// Date returns the current value of the HTTP Date header.
func (s *Sweeper) Date() string {
	if s.idle.Load() {
		return time.Now().UTC().Format(http.TimeFormat)
	}
	return *s.date.Load()
}

// Draining reports whether Drain has been called.
func (s *Sweeper) Draining() bool { return s.draining.Load() }

func (s *Sweeper) advance() {
	now := time.Now()
	s.now.Store(int64(now.Sub(s.start)))
	if date := now.UTC().Format(http.TimeFormat); s.date.Load() == nil || *s.date.Load() != date {
		s.date.Store(&date)
	}
}

// Add registers a connection. During shutdown it is drained immediately.
func (s *Sweeper) Add(w Client) {
	s.mu.Lock()
	s.all[w] = struct{}{}
	if s.idle.Load() {
		s.advance()
		s.idle.Store(false)
		wait.Notify(s.woken)
	}
	s.mu.Unlock()
	if s.draining.Load() {
		w.Drain()
	}
}

// Remove unregisters a connection. Call it before closing, because the file descriptor may be reused afterwards.
func (s *Sweeper) Remove(w Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.all, w)
	if s.draining.Load() {
		wait.Notify(s.gone)
	}
}

// Run checks all connections at each Tick until ctx ends. It calls rarely at every fifth tick, or at each idleTick while
// there are no connections.
func (s *Sweeper) Run(ctx context.Context, rarely func()) {
	for n, interval := 0, Tick; ; n++ {
		select {
		case <-wait.Tick(interval):
		case <-s.woken:
		case <-ctx.Done():
			return
		}
		s.advance()
		s.sweep()
		interval = Tick
		if s.idle.Load() {
			interval = idleTick
		}
		if n%5 == 0 || interval == idleTick {
			rarely()
		}
	}
}

func (s *Sweeper) sweep() {
	now := s.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.idle.Store(len(s.all) == 0)
	s.polls, s.polled = s.polls[:0], s.polled[:0]
	for w := range s.all {
		if fd := w.Check(now); fd >= 0 {
			s.polls, s.polled = append(s.polls, unix.PollFd{Fd: fd, Events: unix.POLLRDHUP}), append(s.polled, w)
		}
	}
	if len(s.polls) == 0 {
		return
	}
	if n, err := unix.Poll(s.polls, 0); n <= 0 || err != nil {
		return // the next tick polls again
	}
	for i, p := range s.polls {
		if p.Revents != 0 {
			s.polled[i].Hangup()
		}
	}
}

// Each calls f for every connection.
func (s *Sweeper) Each(f func(Client)) {
	s.mu.Lock()
	all := slices.Collect(maps.Keys(s.all))
	s.mu.Unlock()
	for _, w := range all {
		f(w)
	}
}

// Wait waits until no connection is left, or ctx ends.
func (s *Sweeper) Wait(ctx context.Context) {
	for {
		s.mu.Lock()
		left := len(s.all)
		s.mu.Unlock()
		if left == 0 {
			return
		}
		if !wait.For(ctx, s.gone) {
			return
		}
	}
}

// Drain drains all connections, including future ones.
func (s *Sweeper) Drain() {
	s.draining.Store(true)
	s.Each(Client.Drain)
}
