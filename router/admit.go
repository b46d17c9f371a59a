package router

import (
	"bytes"
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"strconv"
	"time"

	"paas/cluster"
	"paas/router/access"
	"paas/router/wire"
)

// admit decides whether a request is one that the router serves, and counts it in with its app.
// sni is the name from the TLS handshake, if there was one.
func (r *Router) admit(ex *exchange, method, sni string) (failure, bool) {
	if method == http.MethodConnect || method == http.MethodTrace {
		return failMethod, false
	}
	if sni != "" && sni != ex.host { // without a name in the handshake nothing contradicts Host
		r.counters.misdirected.Add(1)
		return failMisdirected, false
	}
	t := r.table.Load()
	rt := t.route(ex.host)
	if rt == nil {
		r.counters.noHost.Add(1)
		return failNoHost, false
	}
	// CDNs pass on what clients say of the host. Apps make links of it, so it must be theirs.
	if public, _, _ := parseHost(ex.public); public != ex.host {
		if other := t.route(public); other == nil || other.App != rt.App {
			ex.public = ex.authority
		}
	}
	ex.app = rt.load
	if rt.Redirect != "" { // there the app's rules hold
		ex.closed = true
		return failure{status: http.StatusPermanentRedirect, to: r.address(string(rt.Redirect))}, false
	}
	if rt.rules != nil {
		if f, ok := rt.applyRules(ex); !ok {
			return f, false
		}
	}
	if f, closed := rt.closed(); closed {
		ex.closed = true
		return f, false
	}
	if !rt.load.enter(int64(r.limits.InFlight)) {
		r.counters.busy.Add(1)
		return failBusy, false
	}
	ex.load = rt.load
	return failure{}, true
}

// closed returns what visitors get while the people of an app keep requests from it.
func (rt *route) closed() (f failure, closed bool) {
	if rt.Maintenance {
		f = failMaintenance
		f.own = rt.page
		return f, true
	}
	if rt.Stopped {
		return failStopped, true
	}
	return failure{}, false
}

var (
	failPassword = failure{status: http.StatusUnauthorized, code: "H-password", title: "Password needed", text: "This site is open to those who know its name and password."}
	failAddress  = failure{status: http.StatusForbidden, code: "H-address", title: "Not for this address", text: "This site does not answer the address that you come from.",
		advice: "See which addresses it answers with", run: "paas traffic"}
	failRate = failure{status: http.StatusTooManyRequests, code: "H-rate", title: "Too many requests", text: "Your address has sent more requests than this site takes from one.",
		advice: "See how many that are with", run: "paas traffic"}
	failGuesses = failure{status: http.StatusTooManyRequests, code: "H-guesses", title: "Too many wrong passwords", text: "Your address has tried too many passwords. Wait a minute."}
)

// byRule reports whether a request was refused because its app wants that.
func byRule(status int) bool {
	return status == http.StatusUnauthorized || status == http.StatusForbidden || status == http.StatusTooManyRequests
}

// later is f with the time after which the client may ask again.
func (f failure) later(wait time.Duration) failure {
	f.retry = strconv.Itoa(int(max(1, math.Ceil(wait.Seconds()))))
	return f
}

// allowance is a rate for people.
func allowance(r cluster.Rate) string {
	noun := "requests"
	if r.Requests == 1 {
		noun = "request"
	}
	return fmt.Sprintf("%d %s in %s", r.Requests, noun, period(r.Per))
}

// period names the time of a rate for people.
func period(d time.Duration) string {
	switch d {
	case time.Second:
		return "a second"
	case time.Minute:
		return "a minute"
	case time.Hour:
		return "an hour"
	}
	return fmt.Sprintf("%g hours", d.Hours())
}

func (st *stream) Get(name string) []byte {
	for line := range bytes.Lines(st.out) {
		if value, ok := valueOf(line, name); ok {
			return value
		}
	}
	return nil
}

func (st *stream) Drop(name string) {
	left := st.out[:0]
	for line := range bytes.Lines(st.out) {
		if _, ok := valueOf(line, name); !ok {
			left = append(left, line...)
		}
	}
	st.out = left
}

// valueOf returns the value of a line if it is of a field with that name.
func valueOf(line []byte, name string) ([]byte, bool) {
	if len(line) <= len(name) || line[len(name)] != ':' || !(wire.Field{Name: line[:len(name)]}).Is(name) {
		return nil, false
	}
	return bytes.TrimSpace(line[len(name)+1:]), true
}

// applyRules checks a request against the traffic rules of its route, which must have some.
func (rt *route) applyRules(ex *exchange) (failure, bool) {
	client, _ := netip.ParseAddr(ex.client)
	switch v := rt.rules.Admit(client, ex.fields, ex.start); v.Reason {
	case access.Admitted:
		if ex.sticks = rt.Traffic.Sticky; ex.sticks {
			ex.badge = readBadge(ex.fields.Get("cookie"))
		}
		return failure{}, true
	case access.RateLimited:
		f := failRate.later(v.RetryAfter)
		return f.because("Your address may send %s, and has sent more.", allowance(rt.Traffic.Rate)), false
	case access.WrongPassword:
		return failPassword, false
	case access.TooManyGuesses:
		return failGuesses.later(v.RetryAfter), false
	case access.Overloaded:
		return failBusy.because("Too many passwords are being tried at this moment."), false
	default:
		return failAddress, false
	}
}
