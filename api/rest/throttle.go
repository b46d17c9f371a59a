package rest

import (
	"context"
	"net/http"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"paas/cluster"
)

const (
	// ThrottleBurst wrong tokens are allowed at once, and then one per throttleRefill.
	ThrottleBurst  = 10
	throttleRefill = 3 * time.Second
	// throttleSources bounds the memory; sources beyond it share one bucket.
	throttleSources = 4096
)

// rate allows burst tries at once, and one more after each refill.
type rate struct {
	burst  int
	refill time.Duration
}

// Throttle counts wrong tokens per source address: a token bucket each.
type Throttle struct {
	mu sync.Mutex
	// fullAt says when a source's bucket is full again, which is all that a bucket
	// has to remember. Guarded by mu.
	fullAt map[string]time.Time
}

func newThrottle() *Throttle { return &Throttle{fullAt: map[string]time.Time{}} }

// count takes a wrong secret of source into account: nil, or the refusal of one that
// came too soon after others.
func (t *Throttle) count(source string, now time.Time) error {
	wait := t.wait(source, now)
	if wait == 0 {
		t.charge(source, now)
		return nil
	}
	err := refuse(http.StatusTooManyRequests, cluster.Errorf(cluster.KindUnavailable, "throttled",
		"too many invalid tokens from your IP address").Because("try again in %s", wait).
		WithHint("wait, then use a valid token"))
	err.header.Set("Retry-After", strconv.Itoa(int(wait/time.Second)))
	return err
}

// Guessed counts err if it is KindUnauthenticated. It returns err, or status 429 if the source is over its limit. A
// valid secret is never refused.
func (t *Throttle) Guessed(ctx context.Context, err error) error {
	if cluster.KindOf(err) != cluster.KindUnauthenticated {
		return err
	}
	if refusal := t.count(sourceOf(ctx), time.Now()); refusal != nil {
		return refusal
	}
	return err
}

// wait returns how long source must wait before its next try, in whole seconds
// and at least one; 0 if it may try now.
func (t *Throttle) wait(source string, now time.Time) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.waitOf(source, now, rate{ThrottleBurst, throttleRefill})
}

// waitOf returns how long source must wait at a rate. The caller holds mu.
func (t *Throttle) waitOf(source string, now time.Time, r rate) time.Duration {
	free := t.fullAt[t.bucket(source)].Add(r.refill - time.Duration(r.burst)*r.refill)
	if !free.After(now) {
		return 0
	}
	return max(time.Second, free.Sub(now).Round(time.Second))
}

// charge takes one token out of source's bucket.
func (t *Throttle) charge(source string, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.take(source, now, throttleRefill)
}

// take is like charge. The caller holds mu.
func (t *Throttle) take(source string, now time.Time, cost time.Duration) {
	b := t.bucket(source)
	if len(t.fullAt) >= throttleSources {
		for k, at := range t.fullAt {
			if !at.After(now) {
				delete(t.fullAt, k)
			}
		}
	}
	at := t.fullAt[b]
	at = cluster.Later(at, now)
	t.fullAt[b] = at.Add(cost)
}

// bucket names the bucket of source. The caller holds mu.
func (t *Throttle) bucket(source string) string {
	if _, known := t.fullAt[source]; known || len(t.fullAt) < throttleSources {
		return source
	}
	return "" // everybody else
}

func sourceOf(ctx context.Context) string { return Source(Address(ctx)) }

// Source identifies a client for rate limits: an IPv4 address, or an IPv6 /64, because one host can have all of it.
func Source(address string) string {
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return address
	}
	if ip = ip.Unmap(); ip.Is4() {
		return ip.String()
	}
	return netip.PrefixFrom(ip.WithZone(""), 64).Masked().String()
}

// The error codes that count as a wrong guess.
const (
	CodeWrongPassword = "wrong_password"
	CodeWrongCode     = "wrong_code" // a wrong second factor
)

// nameShare limits wrong passwords for one user name from all sources together, as a multiple of the limit of one
// source. Beyond it, password logins of that user are blocked for a while.
const nameShare = 5

// These rates limit wrong second-factor codes for one user from all sources together. Otherwise an attacker with the
// password could guess six digits; at codesLater, one in ten thousand such attacks succeeds in a day. Without the
// password no code can be tried, so these limits cannot lock a user out.
var (
	codesFirst = rate{burst: 3, refill: 10 * time.Second}
	codesLater = rate{burst: 20, refill: time.Hour}
)

// Guess runs try, which checks a password, unless too many wrong ones came from the same source or for the same user.
// Unlike a token, a password can be guessed, so even a correct one is rejected then. Attempts are charged before they
// run, so that concurrent ones count too.
func (t *Throttle) Guess(ctx context.Context, user cluster.UserName, try func() error) error {
	if err := user.Validate(); err != nil && user != "" {
		return err
	}
	return t.limit(map[string]rate{sourceOf(ctx): {ThrottleBurst, throttleRefill},
		"user " + string(user): {nameShare * ThrottleBurst, throttleRefill / nameShare}}, try)
}

// GuessCode is like Throttle.Guess for second-factor codes.
func GuessCode[T any](ctx context.Context, t *Throttle, user cluster.UserName, try func() (T, error)) (out T, err error) {
	if err := user.Validate(); err != nil && user != "" {
		return out, err
	}
	err = t.limit(map[string]rate{sourceOf(ctx): {ThrottleBurst, throttleRefill}, "codes " + string(user): codesFirst,
		"many codes " + string(user): codesLater}, func() (err error) {
		out, err = try()
		return err
	})
	return out, err
}

// GuessPassword is like Throttle.Guess for a request in which the caller's password is optional.
func GuessPassword[T any](ctx context.Context, t *Throttle, password cluster.Redacted, try func() (T, error)) (out T, err error) {
	if password == "" {
		return try()
	}
	err = t.Guess(ctx, ActorFrom(ctx).User, func() (err error) {
		out, err = try()
		return err
	})
	return out, err
}

// limit runs try unless one of the buckets is empty. Only wrong guesses are charged.
func (t *Throttle) limit(costs map[string]rate, try func() error) error {
	if wait := t.takeAll(costs, time.Now()); wait > 0 {
		err := refuse(http.StatusTooManyRequests,
			cluster.Errorf(cluster.KindUnavailable, "throttled", "too many incorrect passwords or codes").
				Because("try again in %s", wait).
				WithFix("wait, or ask an owner for an invitation", "paas users invite NAME"))
		err.header.Set("Retry-After", strconv.Itoa(int(wait/time.Second)))
		return err
	}
	err := try()
	if !cluster.HasCode(err, CodeWrongPassword, CodeWrongCode) {
		t.refund(costs)
	}
	return err
}

// takeAll charges one attempt to every bucket. If a bucket is empty, it charges none and returns the time to wait.
func (t *Throttle) takeAll(costs map[string]rate, now time.Time) (wait time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for bucket, cost := range costs {
		wait = max(wait, t.waitOf(bucket, now, cost))
	}
	if wait > 0 {
		return wait
	}
	for bucket, cost := range costs {
		t.take(bucket, now, cost.refill)
	}
	return 0
}

// refund undoes takeAll.
func (t *Throttle) refund(costs map[string]rate) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for bucket, cost := range costs {
		bucket = t.bucket(bucket)
		t.fullAt[bucket] = t.fullAt[bucket].Add(-cost.refill)
	}
}
