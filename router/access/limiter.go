package access

import (
	"encoding/binary"
	"net/netip"
	"sync"
	"time"

	"paas/cluster"
)

// maxClients bounds the addresses in each generation of a limiter. If more arrive within one period, the oldest lose
// their state.
const maxClients = 1 << 16

// limiter is a token bucket per client address. It keeps only recently active addresses, at most twice maxClients.
type limiter struct {
	rate cluster.Rate

	mu            sync.Mutex
	recent, older map[uint64]time.Duration // by address: when the client's bucket is full again
	epoch         time.Time                // origin of the durations
	rotated       time.Duration            // when recent was created
}

func newLimiter(rate cluster.Rate) *limiter {
	return &limiter{rate: rate, recent: map[uint64]time.Duration{}, epoch: time.Now()}
}

// take counts a request. If the request exceeds the rate, it is not counted and take returns how long to wait.
func (l *limiter) take(client netip.Addr, at time.Time) (wait time.Duration) {
	key, now := clientKey(client), at.Sub(l.epoch)
	l.mu.Lock()
	defer l.mu.Unlock()
	if now-l.rotated > 2*l.rate.Per || len(l.recent) >= maxClients { // a client in neither map has a full bucket
		l.recent, l.older, l.rotated = map[uint64]time.Duration{}, l.recent, now
	}
	full, known := l.recent[key]
	if !known {
		full = l.older[key]
	}
	full, wait = takeToken(l.rate, full, now)
	if wait == 0 {
		l.recent[key] = full
	}
	return wait
}

// takeToken takes a token at now from a bucket that is full again at full. It returns the new time at which the bucket
// is full, or how long to wait for a token.
func takeToken(rate cluster.Rate, full, now time.Duration) (next, wait time.Duration) {
	n := time.Duration(rate.Requests)
	each := (rate.Per + n - 1) / n
	if early := full - now - (n-1)*each; early > 0 {
		return full, early
	}
	return max(full, now) + each, 0
}

// clientKey identifies a client: an IPv4 address, or an IPv6 /64, the least that providers give to a customer.
func clientKey(a netip.Addr) uint64 {
	if a.Is4() {
		b := a.As4()
		return uint64(binary.BigEndian.Uint32(b[:])) // no routed IPv6 network begins with 32 zero bits
	}
	b := a.As16()
	return binary.BigEndian.Uint64(b[:8])
}
