package forge

import (
	"cmp"
	"crypto/sha256"
	"net/http"
	"strconv"
	"sync"
	"time"

	"paas/internal/wait"
)

const (
	// defaultPause is GitHub's advice for a limit that names no time, and doubles while the limit lasts.
	// The longest window is maxPause.
	defaultPause   = time.Minute
	maxPause       = time.Hour
	maxCachedBytes = 16 << 20
)

// Quota keeps clients within the rate limits of forges. It pauses a credential that has reached its limit, and keeps
// responses for conditional requests, which GitHub does not count if they have a token. The zero value is ready, and
// it is safe for concurrent use.
type Quota struct {
	mu     sync.Mutex
	paused map[quotaKey]time.Time
	// repeats counts the limits that a credential has reached since its last successful request.
	repeats   map[quotaKey]int
	responses map[quotaKey]response
	bytes     int
}

// quotaKey identifies a host or a URL, together with the token that requests it.
type quotaKey [sha256.Size]byte

func (c *Client) key(target string) quotaKey {
	return sha256.Sum256([]byte(target + "\n" + c.token.Reveal()))
}

// response is what a client needs of a successful response.
type response struct {
	etag, link string
	body       []byte
}

func (r response) size() int { return len(r.etag) + len(r.link) + len(r.body) }

func (q *Quota) pausedUntil(credential quotaKey) time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.paused[credential]
}

// pause stops the requests of a credential until the time in the header of a response, and returns that time.
func (q *Quota) pause(credential quotaKey, h http.Header) time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := time.Now()
	if q.repeats == nil {
		q.repeats = map[quotaKey]int{}
	}
	if !q.paused[credential].After(now) { // concurrent requests reach the same limit
		q.repeats[credential]++
	}
	fallback := wait.Delay(defaultPause, maxPause, max(1, q.repeats[credential]))
	paused := map[quotaKey]time.Time{credential: now.Add(min(max(pauseOf(h, now, fallback), time.Second), maxPause))}
	for key, until := range q.paused {
		if until.After(now) && until.After(paused[key]) {
			paused[key] = until
		}
	}
	q.paused = paused
	return paused[credential]
}

// succeeded resets the backoff of a credential.
func (q *Quota) succeeded(credential quotaKey) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.repeats, credential)
}

func pauseOf(h http.Header, now time.Time, fallback time.Duration) time.Duration {
	if date, err := http.ParseTime(h.Get("Date")); err == nil {
		now = date // the clocks may differ
	}
	if seconds, err := strconv.ParseInt(h.Get("Retry-After"), 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(h.Get("Retry-After")); err == nil {
		return at.Sub(now)
	}
	if reset, err := strconv.ParseInt(limitHeader(h, "Reset"), 10, 64); err == nil && exhausted(h) {
		return time.Unix(reset, 0).Sub(now)
	}
	return fallback
}

// limitHeader returns a field of the rate limit, under GitHub's or GitLab's name.
func limitHeader(h http.Header, field string) string {
	return cmp.Or(h.Get("X-RateLimit-"+field), h.Get("RateLimit-"+field))
}

func exhausted(h http.Header) bool { return limitHeader(h, "Remaining") == "0" }

func (q *Quota) cached(key quotaKey) response {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.responses[key]
}

// store keeps a response. A full cache is emptied, because most of it is then about old commits and expired tokens.
func (q *Quota) store(key quotaKey, r response) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.bytes += r.size() - q.responses[key].size(); q.responses == nil || q.bytes > maxCachedBytes {
		q.responses, q.bytes = map[quotaKey]response{}, r.size()
	}
	q.responses[key] = r
}
