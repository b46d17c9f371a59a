package access

import (
	"net/netip"
	"slices"
	"time"

	"paas/cluster"
	"paas/identity"
)

// Header is the header of a request. Names are lower-case.
type Header interface {
	// Get returns the value of the first field with the given name, or nil.
	Get(name string) []byte
	// Drop removes all fields with the given name from the request that the replica receives.
	Drop(name string)
}

// Reason is why a request was refused.
type Reason uint8

// The outcomes of Admit.
const (
	Admitted       Reason = iota
	DeniedAddress         // the client is on the deny list, or not on the allow list
	DeniedAgent           // the User-Agent contains a denied text
	RateLimited           // the client exceeded the app's rate limit
	WrongPassword         // the credentials are missing or wrong
	TooManyGuesses        // the client has tried too many passwords
	Overloaded            // too many passwords are being hashed
)

// Verdict is the decision about one request.
type Verdict struct {
	Reason     Reason
	RetryAfter time.Duration // set for RateLimited and TooManyGuesses
}

// Rules are the compiled traffic rules of an app. They are immutable and safe for concurrent use.
type Rules struct {
	source      cluster.TrafficRules
	hash        string
	allow, deny []netip.Prefix
	agents      [][]byte   // denied, in lower case
	paths       []string   // likewise
	rate        *limiter   // nil without a rate limit
	auth        *basicAuth // nil without a password
}

// NewRules compiles the rules of a route, and returns nil if it has none. old holds the app's previous rules and may
// be nil. The rate counters and the verified credentials of old are kept unless their own rule has changed.
func NewRules(rt *cluster.Route, old *Rules, passwords *identity.Passwords) *Rules {
	switch {
	case rt.Traffic == nil:
		return nil
	case old != nil && old.hash == rt.PasswordHash && old.source.Equal(*rt.Traffic):
		return old
	case old == nil:
		old = &Rules{}
	}
	n := &Rules{
		source: *rt.Traffic, hash: rt.PasswordHash, allow: prefixes(rt.Traffic.Allow), deny: prefixes(rt.Traffic.Deny),
		rate: old.rate, auth: old.auth,
	}
	n.compileDenied()
	if n.source.Rate == (cluster.Rate{}) {
		n.rate = nil
	} else if n.rate == nil || n.source.Rate != old.source.Rate {
		n.rate = newLimiter(n.source.Rate)
	}
	if n.source.User == "" {
		n.auth = nil
	} else if n.auth == nil || n.source.User != old.source.User || n.hash != old.hash {
		n.auth = newBasicAuth(n.source.User, n.hash, passwords)
	}
	return n
}

// prefixes parses a list of prefixes that was validated when it was set.
func prefixes(words []string) (all []netip.Prefix) {
	for _, word := range words {
		if p, err := netip.ParsePrefix(word); err == nil {
			all = append(all, p)
		}
	}
	return all
}

// Admit decides whether a request that arrived at the given time may reach the app. It drops the Authorization
// header if the router consumed it. The zero address matches no list and is rate-limited like any other.
func (r *Rules) Admit(client netip.Addr, h Header, at time.Time) Verdict {
	within := func(p netip.Prefix) bool { return p.Contains(client) }
	if slices.ContainsFunc(r.deny, within) || len(r.source.Allow) > 0 && !slices.ContainsFunc(r.allow, within) {
		return Verdict{Reason: DeniedAddress}
	}
	if len(r.agents) > 0 && r.deniesAgent(h.Get("user-agent")) {
		return Verdict{Reason: DeniedAgent}
	}
	if r.rate != nil {
		if wait := r.rate.take(client, at); wait > 0 {
			return Verdict{RateLimited, wait}
		}
	}
	if r.auth == nil {
		return Verdict{}
	}
	v := r.auth.admit(h.Get("authorization"), client, at)
	if v.Reason == Admitted {
		h.Drop("authorization")
	}
	return v
}
