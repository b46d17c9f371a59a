package issuance

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/publicsuffix"

	"paas/cluster"
	"paas/internal/wait"
)

// Limits are the rate limits of a CA.
type Limits struct {
	// Failures limits the failed orders of one host within FailureWindow.
	Failures      int
	FailureWindow time.Duration
	// Certificates is the size of a token bucket for the new names of one registered domain. An empty one refills within
	// CertificateWindow. Zero means no limit. Renewals do not count.
	Certificates      int
	CertificateWindow time.Duration
}

// LimitsOf returns the limits of the CA with the given ACME directory. Let's Encrypt publishes its limits at
// letsencrypt.org/docs/rate-limits. Its failure limit is applied to all CAs, because others have similar limits and do
// not publish them.
func LimitsOf(directory string) Limits {
	l := Limits{Failures: 5, FailureWindow: time.Hour}
	if strings.Contains(directory, "letsencrypt.org") {
		l.Certificates, l.CertificateWindow = 50, 7*24*time.Hour
	}
	return l
}

// HostOrders records one host's failed orders, shared by all routers. It is deleted when an order succeeds.
type HostOrders struct {
	// Failed lists the start times of orders that failed, or whose router stopped before they ended, oldest first.
	Failed []time.Time `json:"failed,omitempty"`
	// Tries counts the orders since the last success, including those no longer in Failed.
	Tries int `json:"tries,omitempty"`
	// Until is the earliest time of the next order.
	Until time.Time `json:"until,omitzero"`
	// Problem is the CA's last error message. It is "" while an order is in progress.
	Problem string `json:"problem,omitempty"`
	// Refused is set if the CA rejected the order or was unreachable. Another CA may then be tried.
	Refused bool `json:"refused,omitempty"`
	// At is the time of the last order, by the clock that set Until.
	At time.Time `json:"at,omitzero"`
}

// DomainOrders records the orders of a registered domain, shared by all routers.
type DomainOrders struct {
	// Issued lists the times of orders for new names, oldest first.
	Issued []time.Time `json:"issued,omitempty"`
	// Refilled is when the bucket would be full after only the orders that are no longer in Issued.
	Refilled time.Time `json:"refilled,omitzero"`
	// Until is the earliest time at which the CA accepts the next request.
	Until time.Time `json:"until,omitzero"`
	// At is the time of the last order, by the clock that set Until.
	At time.Time `json:"at,omitzero"`
}

// Authority returns the name of the CA with the given directory in keys of the replicated certificate storage. It
// matches the ACME library's naming.
func Authority(directory string) string {
	name := directory
	if u, err := url.Parse(directory); err == nil {
		name = u.Host
		if path := strings.Trim(strings.ReplaceAll(u.Path, "/", "-"), "-"); path != "" {
			name += "-" + path
		}
	}
	return strings.ToLower(strings.ReplaceAll(name, ":", "-"))
}

// CertificateKey returns the key of host's certificate in the replicated certificate storage.
func CertificateKey(authority, host string) string {
	return "certificates/" + authority + "/" + host + "/" + host + ".crt"
}

// HostKey returns the key of a HostOrders in the replicated certificate storage.
func HostKey(authority, host string) string { return "orders/" + authority + "/hosts/" + host }

// DomainKey returns the key of a DomainOrders in the replicated certificate storage.
func DomainKey(authority, domain string) string { return "orders/" + authority + "/domains/" + domain }

// Registered returns the registered domain of host, by which CAs apply their limits: "example.co.uk" for
// "shop.example.co.uk".
func Registered(host string) string {
	d, err := publicsuffix.EffectiveTLDPlusOne(host)
	if err != nil {
		return host
	}
	return d
}

const (
	// maxPause is the longest regular pause between failed orders.
	maxPause = time.Hour
	// triesBeforeLongPause is the number of failed orders after which the pause becomes longPause. Let's Encrypt blocks
	// hosts that fail more than a thousand times.
	triesBeforeLongPause = 48
	longPause            = 6 * time.Hour
	// refusedPause is the longest pause after an order that never reached validation.
	refusedPause = 15 * time.Minute
)

// inFuture reports whether t comes from a clock that was ahead by more than the clocks of routers may differ.
func inFuture(t, now time.Time) bool { return t.Sub(now) > time.Hour }

// AsOf returns o without a pause that a wrong clock has set.
func (o HostOrders) AsOf(now time.Time) HostOrders {
	if inFuture(o.At, now) {
		o.Until = time.Time{}
	}
	return o
}

func (o DomainOrders) asOf(now time.Time) DomainOrders {
	if inFuture(o.At, now) {
		o.Until, o.Refilled = time.Time{}, time.Time{}
	}
	return o
}

// Begin records an order that starts now. It counts as failed until the record is deleted, so the budget stays correct
// if the router dies during the order.
func (o HostOrders) Begin(l Limits, now time.Time) HostOrders {
	o.Failed = append(within(o.Failed, l.FailureWindow, now), now)
	o.Tries, o.Problem, o.Refused = o.Tries+1, "", false
	pause := time.Minute
	if o.Tries > 1 {
		pause = wait.Delay(5*time.Minute, maxPause, o.Tries-1)
	}
	if o.Tries > triesBeforeLongPause {
		pause = longPause
	}
	o.At, o.Until = now, now.Add(pause)
	if len(o.Failed) >= l.Failures {
		o.Until = cluster.Later(o.Until, o.Failed[len(o.Failed)-l.Failures].Add(l.FailureWindow))
	}
	return o
}

// Refuse records an order that began after o and never reached validation, because the CA rejected it or was
// unreachable.
func (o HostOrders) Refuse(now time.Time) HostOrders {
	o.Tries, o.Refused = o.Tries+1, true
	o.At, o.Until = now, now.Add(wait.Delay(time.Minute, refusedPause, o.Tries))
	return o
}

// Begin records an order for a new name.
func (o DomainOrders) Begin(l Limits, now time.Time) DomainOrders {
	o = o.asOf(now)
	o.Refilled = o.refilledAfter(l, func(t time.Time) bool { return now.Sub(t) >= l.CertificateWindow })
	o.At, o.Issued = now, append(within(o.Issued, l.CertificateWindow, now), now)
	return o
}

// Undo reverts a Begin whose order produced no certificate.
func (o DomainOrders) Undo(began time.Time) DomainOrders {
	o.Issued = slices.DeleteFunc(slices.Clone(o.Issued), func(t time.Time) bool { return t.Equal(began) })
	return o
}

// Next returns the earliest time at which a new name may be ordered. A time that is not after now means immediately.
func (o DomainOrders) Next(l Limits, now time.Time) time.Time {
	if token := o.nextToken(l, now); token.After(now) {
		return cluster.Later(o.asOf(now).Until, token)
	}
	return o.asOf(now).Until
}

// nextToken returns the time from which the bucket has a token.
func (o DomainOrders) nextToken(l Limits, now time.Time) time.Time {
	if l.Certificates == 0 {
		return time.Time{}
	}
	full := o.asOf(now).refilledAfter(l, func(t time.Time) bool { return !inFuture(t, now) })
	return full.Add(l.tokenInterval() - l.CertificateWindow)
}

// refilledAfter returns when the bucket is full again after the selected orders.
func (o DomainOrders) refilledAfter(l Limits, selected func(time.Time) bool) time.Time {
	full := o.Refilled
	for _, t := range o.Issued {
		if selected(t) {
			full = cluster.Later(full, t).Add(l.tokenInterval())
		}
	}
	return full
}

func (l Limits) tokenInterval() time.Duration {
	return l.CertificateWindow / time.Duration(max(1, l.Certificates))
}

// Explain describes why a host of domain is waiting for its first certificate.
func (o DomainOrders) Explain(l Limits, domain string, now time.Time) string {
	if o.nextToken(l, now).After(now) {
		return fmt.Sprintf("the CA's rate limit of %d new certificates for %s per %d days has been reached",
			l.Certificates, domain, int(l.CertificateWindow.Hours()/24))
	}
	return fmt.Sprintf("the CA is rate limiting orders for %s", domain)
}

// within returns a new slice with the times that are less than d old.
func within(times []time.Time, d time.Duration, now time.Time) []time.Time {
	return slices.DeleteFunc(slices.Clone(times), func(t time.Time) bool { return now.Sub(t) >= d || inFuture(t, now) })
}
