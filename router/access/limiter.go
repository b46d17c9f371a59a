package access

import (
	"encoding/binary"
	"net/netip"
	"sync"
	"time"

	"paas/cluster"
)

// maxClients bounds the addresses that each half of a limiter remembers. Where more come in one period, the
// first of them begin anew.
const maxClients = 1 << 16

// limiter holds each client address to a rate. It remembers only the addresses whose last requests still
// count, and at most twice maxClients.
type limiter struct {
	rate cluster.Rate

	mu            sync.Mutex
	recent, older map[uint64]time.Duration // when a client has all its requests again, by address
	born          time.Time                // times count from here
	turned        time.Duration            // when recent was begun
}

func newLimiter(rate cluster.Rate) *limiter {
	return &limiter{rate: rate, recent: map[uint64]time.Duration{}, born: time.Now()}
}

// take counts a request in. One that comes too early is not counted: it returns how long the client has to wait.
func (l *limiter) take(client netip.Addr, at time.Time) (wait time.Duration) {
	key, now := clientKey(client), at.Sub(l.born)
	l.mu.Lock()
	defer l.mu.Unlock()
	if now-l.turned > 2*l.rate.Per || len(l.recent) >= maxClients { // a client in neither half has all its requests again
		l.recent, l.older, l.turned = map[uint64]time.Duration{}, l.recent, now
	}
	full, known := l.recent[key]
	if !known {
		full = l.older[key]
	}
	full, wait = pour(l.rate, full, now)
	if wait == 0 {
		l.recent[key] = full
	}
	return wait
}

// pour is one request at now of a client that has all its requests again at full. It returns when that will be
// after it, or how long it comes too early.
func pour(rate cluster.Rate, full, now time.Duration) (next, wait time.Duration) {
	n := time.Duration(rate.Requests)
	each := (rate.Per + n - 1) / n
	if early := full - now - (n-1)*each; early > 0 {
		return full, early
	}
	return max(full, now) + each, 0
}

// clientKey stands for a client. Providers give each customer a /64 of IPv6 at least.
func clientKey(a netip.Addr) uint64 {
	if a.Is4() {
		b := a.As4()
		return uint64(binary.BigEndian.Uint32(b[:])) // no network that is routed begins with 32 zeros
	}
	b := a.As16()
	return binary.BigEndian.Uint64(b[:8])
}
