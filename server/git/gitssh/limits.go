package gitssh

import (
	"net"
	"net/netip"
	"sync"
	"time"

	"paas/api/rest"
)

// limiter bounds concurrent uses, in total and for each name. It is safe for concurrent use.
type limiter struct {
	maxTotal, maxEach int

	mu    sync.Mutex
	total int            // guarded by mu
	each  map[string]int // guarded by mu
}

func newLimiter(total, each int) *limiter {
	return &limiter{maxTotal: total, maxEach: each, each: map[string]int{}}
}

// acquire reports whether there is room. If so, the caller must call release.
func (l *limiter) acquire(name string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.total >= l.maxTotal || l.each[name] >= l.maxEach {
		return false
	}
	l.total++
	l.each[name]++
	return true
}

func (l *limiter) release(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.total--
	l.each[name]--
	if l.each[name] == 0 {
		delete(l.each, name)
	}
}

func sourceOf(addr net.Addr) string {
	ap, err := netip.ParseAddrPort(addr.String())
	if err != nil {
		return addr.String()
	}
	return rest.Source(ap.Addr().String())
}

// idleTimer calls a function after idleTimeout without a running command. It is safe for concurrent use.
type idleTimer struct {
	timer *time.Timer

	mu      sync.Mutex
	running int // guarded by mu
}

func newIdleTimer(expire func()) *idleTimer {
	return &idleTimer{timer: time.AfterFunc(idleTimeout, expire)}
}

// pause stops the timer until resume is called.
func (t *idleTimer) pause() (resume func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running++
	t.timer.Stop()
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.running--
		if t.running == 0 {
			t.timer.Reset(idleTimeout)
		}
	}
}

func (t *idleTimer) stop() { t.timer.Stop() }
