package certs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"time"

	"github.com/mholt/acmez/v3/acme"
	"go.uber.org/zap/zapcore"

	"paas/cluster"
	"paas/internal/issuance"
)

const (
	// recheckInterval is the time between DNS checks of a host that cannot be ordered yet.
	recheckInterval = time.Minute
	// orderPoll is the time between checks for a certificate that another router is ordering.
	orderPoll = 2 * time.Second
	// maxWait caps the time between checks of the storage, where another router may have put the certificate.
	maxWait = 5 * time.Minute
)

// waitError explains why no certificate is ordered now, and until when.
type waitError struct {
	until time.Time
	why   string
	// refused is set if the CA itself takes no order now, so that another CA may be tried.
	refused bool
}

func (e *waitError) Error() string {
	return fmt.Sprintf("%s; next try at %s", e.why, e.until.UTC().Format(time.RFC3339))
}

// orders decides when a CA may be contacted. Its counters are in the replicated storage, so that all routers together
// respect the CA's rate limits. Orders for one host are serialized by certmagic's lock on the host.
type orders struct {
	storage   *storage
	authority string // issuance.Authority
	limits    issuance.Limits
	asker     issuance.Prober
}

// readyUnlocked is like ready, for a router that has not locked the host. If another router is ordering, the
// certificate will arrive within seconds.
func (o *orders) readyUnlocked(ctx context.Context, host string) error {
	_, err := o.ready(ctx, host)
	if wait, ok := errors.AsType[*waitError](err); ok && wait.why == "" {
		return &waitError{time.Now().Add(orderPoll), "another router is ordering it", false}
	}
	return err
}

// order is a certificate order that the limits allow.
type order struct {
	host, domain string
	began        time.Time
	renewal      bool
	past         issuance.HostOrders // before this order
	counted      issuance.HostOrders // with this order, as a failure
	dnsCheck     issuance.Finding
}

// ready returns the order that may be placed for host now, or a *waitError.
func (o *orders) ready(ctx context.Context, host string) (*order, error) {
	now := time.Now()
	out := &order{host: host, domain: issuance.Registered(host), began: now}
	if _, err := o.storage.Load(ctx, issuance.CertificateKey(o.authority, host)); err == nil {
		out.renewal = true
	}
	if err := o.load(ctx, issuance.HostKey(o.authority, host), &out.past); err != nil {
		return nil, err
	}
	if out.past.AsOf(now).Until.After(now) {
		return nil, &waitError{out.past.Until, out.past.Problem, out.past.Refused}
	}
	if !out.renewal {
		var d issuance.DomainOrders
		if err := o.load(ctx, issuance.DomainKey(o.authority, out.domain), &d); err != nil {
			return nil, err
		}
		if next := d.Next(o.limits, now); next.After(now) {
			return nil, &waitError{next, d.Explain(o.limits, out.domain, now), true}
		}
	}
	out.dnsCheck = o.asker.Probe(ctx, host)
	if why := out.dnsCheck.Explain(host, nil); why != "" {
		return nil, &waitError{now.Add(recheckInterval), why, false}
	}
	return out, nil
}

// begin counts an order before it is sent, so that it stays counted if the router dies.
func (o *orders) begin(ctx context.Context, host string) (*order, error) {
	out, err := o.ready(ctx, host)
	if err != nil {
		return nil, err
	}
	if !out.renewal {
		err := o.changeDomain(ctx, out.domain, func(d issuance.DomainOrders) (issuance.DomainOrders, error) {
			if next := d.Next(o.limits, out.began); next.After(out.began) { // another router was quicker
				return d, &waitError{next, d.Explain(o.limits, out.domain, out.began), true}
			}
			return d.Begin(o.limits, out.began), nil
		})
		if err != nil {
			return nil, err
		}
	}
	out.counted = out.past.Begin(o.limits, out.began)
	return out, o.save(ctx, issuance.HostKey(o.authority, host), out.counted)
}

// end records the result of an order, and returns err with the time of the next attempt. after is the CA's Retry-After
// time, or zero.
func (o *orders) end(ctx context.Context, done *order, err error, after time.Time) error {
	// The CA has counted the order, so record it even if this router is stopping.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*remoteTimeout)
	defer cancel()
	key := issuance.HostKey(o.authority, done.host)
	if err == nil {
		return o.storage.Delete(ctx, key)
	}
	now := time.Now()
	next := done.counted
	if !validated(err) {
		next = done.past.Refuse(now)
		next.Refused = !errors.Is(err, context.Canceled) // cancellation means that this router is stopping
	}
	next.Until = cluster.Later(next.Until, after)
	next.Problem = problemText(err)
	errs := []error{&waitError{next.Until, next.Problem, next.Refused}, o.save(ctx, key, next)}
	if !done.renewal {
		errs = append(errs, o.changeDomain(ctx, done.domain, func(d issuance.DomainOrders) (issuance.DomainOrders, error) {
			d = d.Undo(done.began)
			if limited(err) && after.After(d.Until) {
				d.Until = after // the limit applies to the whole domain
			}
			return d, nil
		}))
	}
	return errors.Join(errs...)
}

// changeDomain updates the record of a registered domain under a cluster-wide lock.
func (o *orders) changeDomain(ctx context.Context, domain string, change func(issuance.DomainOrders) (issuance.DomainOrders, error)) error {
	key := issuance.DomainKey(o.authority, domain)
	if err := o.storage.Lock(ctx, key); err != nil {
		return err
	}
	var d issuance.DomainOrders
	err := o.load(ctx, key, &d)
	if err == nil {
		d, err = change(d)
	}
	if err == nil {
		err = o.save(ctx, key, d)
	}
	if unlock := o.storage.Unlock(ctx, key); err == nil {
		err = unlock
	}
	return err
}

func (o *orders) load(ctx context.Context, key string, into any) error {
	b, err := o.storage.Load(ctx, key)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(b, into)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errStorage, err)
	}
	return nil
}

func (o *orders) save(ctx context.Context, key string, value any) error {
	b, err := json.Marshal(value)
	if err == nil {
		err = o.storage.Store(ctx, key, b)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errStorage, err)
	}
	return nil
}

// validated reports whether the CA may have counted err as a failed validation. It has not if it refused the order or
// was never reached.
func validated(err error) bool {
	if problem, ok := errors.AsType[acme.Problem](err); ok {
		return problem.Resource != nil
	}
	var unreachable *url.Error
	return !errors.As(err, &unreachable)
}

func limited(err error) bool {
	var problem acme.Problem
	return errors.As(err, &problem) && problem.Type == acme.ProblemTypeRateLimited
}

// problemText returns the message for users, preferring the CA's own text.
func problemText(err error) string {
	var problem acme.Problem
	if !errors.As(err, &problem) || problem.Detail == "" {
		return err.Error()
	}
	return "the CA returned: " + problem.Detail
}

// retryAfterCore is a zap core that captures the Retry-After header of an ACME refusal. The client library exposes the
// header only in its debug log.
type retryAfterCore struct {
	zapcore.Core
	after *time.Time
}

// Enabled enables debug lines, which describe responses.
func (a retryAfterCore) Enabled(l zapcore.Level) bool {
	return l == zapcore.DebugLevel || a.Core.Enabled(l)
}

// With keeps capturing when the library adds fields.
func (a retryAfterCore) With(fields []zapcore.Field) zapcore.Core {
	return retryAfterCore{a.Core.With(fields), a.after}
}

// Check handles debug lines and delegates all others.
func (a retryAfterCore) Check(e zapcore.Entry, ce *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if e.Level == zapcore.DebugLevel {
		return ce.AddCore(e, a)
	}
	return a.Core.Check(e, ce)
}

// Write inspects the headers of one response.
func (a retryAfterCore) Write(_ zapcore.Entry, fields []zapcore.Field) error {
	var status int64
	var header http.Header
	for _, f := range fields {
		switch f.Key {
		case "status_code":
			status = f.Integer
		case "response_headers":
			header, _ = f.Interface.(http.Header)
		}
	}
	if status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable {
		*a.after = retryTime(header.Get("Retry-After"), time.Now())
	}
	return nil
}

// retryTime parses a Retry-After header, in seconds or as a date. It returns the zero time for anything else.
func retryTime(value string, now time.Time) time.Time {
	if wait, err := time.ParseDuration(value + "s"); err == nil && wait >= 0 {
		return now.Add(wait)
	}
	at, err := http.ParseTime(value)
	if err != nil {
		return time.Time{}
	}
	return at
}
