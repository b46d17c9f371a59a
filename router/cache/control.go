package cache

import (
	"bytes"
	"math"
	"time"

	"paas/router/wire"
)

// unset is the value of an age whose directive is absent.
const unset = time.Duration(-1)

// longest caps the ages in responses.
const longest = 365 * 24 * time.Hour

// control holds the directives of all Cache-Control headers of a message (RFC 9111, 5.2; RFC 5861). Directives that
// name single fields apply to the whole response, which is stricter.
type control struct {
	public, immutable, private, noStore, noCache, mustRevalidate bool
	maxAge, sharedAge, whileRevalidate, ifError, minFresh        time.Duration
}

func newControl() control {
	return control{maxAge: unset, sharedAge: unset, whileRevalidate: unset, ifError: unset, minFresh: unset}
}

// add parses the value of one header.
func (c *control) add(list []byte) {
	for len(list) > 0 {
		var name, value []byte
		name, value, list = cutDirective(list)
		switch {
		case is(name, "public"):
			c.public = true
		case is(name, "immutable"):
			c.immutable = true
		case is(name, "private"):
			c.private = true
		case is(name, "no-store"):
			c.noStore = true
		case is(name, "no-cache"):
			c.noCache = true
		case is(name, "must-revalidate"), is(name, "proxy-revalidate"):
			c.mustRevalidate = true
		case is(name, "max-age"):
			c.maxAge = shorter(c.maxAge, value)
		case is(name, "s-maxage"):
			c.sharedAge = shorter(c.sharedAge, value)
		case is(name, "stale-while-revalidate"):
			c.whileRevalidate = shorter(c.whileRevalidate, value)
		case is(name, "stale-if-error"):
			c.ifError = shorter(c.ifError, value)
		case is(name, "min-fresh"):
			c.minFresh = shorter(c.minFresh, value)
		}
	}
}

// shorter parses an age in seconds and returns the smaller of it and last. An invalid number means 0 (RFC 9111, 4.2.1).
func shorter(last time.Duration, value []byte) time.Duration {
	age := time.Duration(0)
	if n, ok := number(value); ok {
		age = time.Duration(min(n, int64(longest/time.Second))) * time.Second
	}
	if last == unset {
		return age
	}
	return min(last, age)
}

// cutDirective cuts the first directive off a list. Its value may be quoted and contain commas.
func cutDirective(list []byte) (name, value, rest []byte) {
	end, quoted := len(list), false
	for i, c := range list {
		if c == '"' {
			quoted = !quoted
		}
		if c == ',' && !quoted {
			end = i
			break
		}
	}
	name, value, _ = bytes.Cut(list[:end], []byte("="))
	return bytes.TrimSpace(name), bytes.Trim(bytes.TrimSpace(value), `"`), list[min(end+1, len(list)):]
}

// number parses decimal digits, saturating at math.MaxInt64.
func number(p []byte) (n int64, ok bool) {
	for _, c := range p {
		if c < '0' || c > '9' {
			return 0, false
		}
		if n > (math.MaxInt64-9)/10 {
			return math.MaxInt64, true
		}
		n = 10*n + int64(c-'0')
	}
	return n, len(p) > 0
}

// is reports whether p equals the lower-case word, ignoring case.
func is(p []byte, word string) bool { return wire.Field{Name: p}.Is(word) }
