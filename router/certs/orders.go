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

	"paas/issuance"
)

const (
	// lookAgain sets how often the name of a host that cannot be ordered yet is looked up.
	lookAgain = time.Minute
	// orderTime sets how often a router looks for a certificate that another one orders.
	orderTime = 2 * time.Second
	// maxWait limits how long a host whose next order is further away goes without a look
	// at the storage: another router may have got the certificate.
	maxWait = 5 * time.Minute
)

// waitError says why no certificate is ordered now, and until when.
type waitError struct {
	until time.Time
	why   string
	// refused says that it is the authority that takes no order now: another one may be asked.
	refused bool
}

func (e *waitError) Error() string {
	return fmt.Sprintf("%s; next try at %s", e.why, e.until.UTC().Format(time.RFC3339))
}

// orders decides when an authority is asked. What it counts lies in the replicated
// storage, so that all routers together keep the authority's limits. Orders for one
// host are one after the other, because certmagic locks the host meanwhile.
type orders struct {
	storage   *storage
	authority string // issuance.Authority
	limits    issuance.Limits
	asker     issuance.Asker
}

// follow is ready for a router that has not locked the host: while another one orders,
// its certificate will be there in seconds.
func (o *orders) follow(ctx context.Context, host string) error {
	_, err := o.ready(ctx, host)
	var wait *waitError
	if errors.As(err, &wait) && wait.why == "" {
		return &waitError{time.Now().Add(orderTime), "another router is ordering it", false}
	}
	return err
}

// order is one that may go to the authority.
type order struct {
	host, domain string
	began        time.Time
	renewal      bool
	past         issuance.HostOrders // before this order
	counted      issuance.HostOrders // with this order, as a failure
	leads        issuance.Finding
}

// ready returns what an order for host would be, or a *waitError.
func (o *orders) ready(ctx context.Context, host string) (*order, error) {
	now := time.Now()
	out := &order{host: host, domain: issuance.Registered(host), began: now}
	if _, err := o.storage.Load(ctx, issuance.CertificateKey(o.authority, host)); err == nil {
		out.renewal = true
	}
	if err := o.load(ctx, issuance.HostKey(o.authority, host), &out.past); err != nil {
		return nil, err
	}
	if out.past.Until.After(now) {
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
	out.leads = o.asker.Ask(ctx, host)
	if why := out.leads.Explain(host, nil); why != "" {
		return nil, &waitError{now.Add(lookAgain), why, false}
	}
	return out, nil
}

// begin counts an order before it goes out: a router that dies meanwhile has used it up.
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

// end notes what became of an order, and returns err with the time of the next one.
// after returns the time at which the authority wants the next question; zero if it did not say.
func (o *orders) end(ctx context.Context, done *order, err error, after time.Time) error {
	// What the authority counted counts here too, even if this router is stopping.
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
		next.Refused = !errors.Is(err, context.Canceled) // that is this router, which stops
	}
	if after.After(next.Until) {
		next.Until = after
	}
	next.Problem = problemText(err)
	errs := []error{&waitError{next.Until, next.Problem, next.Refused}, o.save(ctx, key, next)}
	if !done.renewal {
		errs = append(errs, o.changeDomain(ctx, done.domain, func(d issuance.DomainOrders) (issuance.DomainOrders, error) {
			d = d.Undo(done.began)
			if limited(err) && after.After(d.Until) {
				d.Until = after // the next host of the domain would be told the same
			}
			return d, nil
		}))
	}
	return errors.Join(errs...)
}

// changeDomain changes what is kept of a registered domain, one router at a time.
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

// validated reports whether the authority may have counted err as a failed
// validation. It does not when it refused the order, or was never reached.
func validated(err error) bool {
	var problem acme.Problem
	if errors.As(err, &problem) {
		return problem.Resource != nil
	}
	var unreachable *url.Error
	return !errors.As(err, &unreachable)
}

func limited(err error) bool {
	var problem acme.Problem
	return errors.As(err, &problem) && problem.Type == acme.ProblemTypeRateLimited
}

// problemText returns the text for people: the authority's own words if there are any.
func problemText(err error) string {
	var problem acme.Problem
	if !errors.As(err, &problem) || problem.Detail == "" {
		return err.Error()
	}
	return "the certificate authority says: " + problem.Detail
}

// refusals is a logger's core that finds the Retry-After of an ACME server's refusal:
// the client library drops the header, and tells it to its debug log alone.
type refusals struct {
	zapcore.Core
	after *time.Time
}

// Enabled lets the line about answers pass.
func (a refusals) Enabled(l zapcore.Level) bool { return l == zapcore.DebugLevel || a.Core.Enabled(l) }

// With keeps watching when the library adds fields.
func (a refusals) With(fields []zapcore.Field) zapcore.Core {
	return refusals{a.Core.With(fields), a.after}
}

// Check takes debug lines for itself and leaves others to the core below.
func (a refusals) Check(e zapcore.Entry, ce *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if e.Level == zapcore.DebugLevel {
		return ce.AddCore(e, a)
	}
	return a.Core.Check(e, ce)
}

// Write reads one answer's headers.
func (a refusals) Write(_ zapcore.Entry, fields []zapcore.Field) error {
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

// retryTime reads a Retry-After header: seconds, or a date. Zero if it is neither.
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
