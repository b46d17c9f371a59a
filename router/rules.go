package router

import (
	"bytes"
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"paas/cluster"
	"paas/router/wire"
)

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

// rules are those of an app, ready to be applied. They are never changed.
type rules struct {
	source      cluster.TrafficRules
	hash        string
	allow, deny []netip.Prefix
	rate        *limiter // nil: no limit
	gate        *gate    // nil: open to all
}

// rulesLocked returns the rules of a route; nil if it has none. What they have counted and who is known
// goes on when others of them change.
func (r *Router) rulesLocked(rt *cluster.Route) *rules {
	l := r.loadLocked(rt.App, rt.Born)
	old := l.rules
	switch {
	case rt.Traffic == nil:
		l.rules = nil
		return nil
	case old != nil && old.hash == rt.PasswordHash && old.source.Equal(*rt.Traffic):
		return old
	case old == nil:
		old = &rules{}
	}
	n := &rules{source: *rt.Traffic, hash: rt.PasswordHash, allow: prefixes(rt.Traffic.Allow), deny: prefixes(rt.Traffic.Deny), rate: old.rate, gate: old.gate}
	if n.source.Rate == (cluster.Rate{}) {
		n.rate = nil
	} else if n.rate == nil || n.source.Rate != old.source.Rate {
		n.rate = newLimiter(n.source.Rate)
	}
	if n.source.User == "" {
		n.gate = nil
	} else if n.gate == nil || n.source.User != old.source.User || n.hash != old.hash {
		n.gate = newGate(n.source.User, n.hash, r.passwords)
	}
	l.rules = n
	return n
}

// prefixes reads a list that was checked when it was set.
func prefixes(words []string) (all []netip.Prefix) {
	for _, word := range words {
		if p, err := netip.ParsePrefix(word); err == nil {
			all = append(all, p)
		}
	}
	return all
}

// admit decides whether a request may go on to the app. What only the router needs of it goes no further.
func (u *rules) admit(ex *exchange) (failure, bool) {
	client, _ := netip.ParseAddr(ex.client) // the zero address is in no list, and has a rate like others
	within := func(p netip.Prefix) bool { return p.Contains(client) }
	if slices.ContainsFunc(u.deny, within) || len(u.source.Allow) > 0 && !slices.ContainsFunc(u.allow, within) {
		return failAddress, false
	}
	if u.rate != nil {
		if wait := u.rate.take(client, ex.start); wait > 0 {
			return failRate.later(wait).because("Your address may send %s, and has sent more.", allowance(u.source.Rate)), false
		}
	}
	if ex.sticks = u.source.Sticky; ex.sticks {
		ex.badge = readBadge(ex.fields.Get("cookie"))
	}
	if u.gate == nil {
		return failure{}, true
	}
	f, ok := u.gate.admit(ex.fields.Get("authorization"), client, ex.start)
	if ok {
		ex.fields.Drop("authorization")
	}
	return f, ok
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

// fields are those of a request. Names are lower-case.
type fields interface {
	// Get returns the value of the first field with a name; nil if there is none.
	Get(name string) []byte
	// Drop keeps all fields with a name from the replica.
	Drop(name string)
}

// Get implements fields.
func (st *stream) Get(name string) []byte {
	for line := range bytes.Lines(st.out) {
		if value, ok := valueOf(line, name); ok {
			return value
		}
	}
	return nil
}

// Drop implements fields.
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
