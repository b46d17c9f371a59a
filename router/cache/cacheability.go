package cache

import (
	"bytes"
	"net/http"
	"time"

	"paas/router/wire"
)

// Targeted is the lower-case name of the cache-control header for this cache alone. If a response has it, Cache-Control
// and Expires apply only to other caches (RFC 9213).
const Targeted = "paas-cache-control"

// Freshness describes how long a response may be served from the cache.
type Freshness struct {
	// Born is the time at which the app generated the response, according to its headers.
	Born time.Time
	// Fresh is the freshness lifetime. Stale is how much longer the response may be served during revalidation, and
	// IfError how much longer while the app fails.
	Fresh, Stale, IfError time.Duration
}

// Policy selects the responses of an app that may be stored.
type Policy uint8

const (
	// ImmutableOnly, the default, stores only responses marked both public and immutable. Frameworks send s-maxage
	// for pages that their own middleware guards, and a cache in front of the middleware would bypass it.
	ImmutableOnly Policy = iota
	// Shared stores every response that is marked for shared caches.
	Shared
)

// Cacheability reads the terms of a response that arrived at now; ok is false if it must not be stored. The app has to
// mark it for shared caches: by s-maxage, by public with a lifetime, or by the targeted header. The response to a
// request with Cookie or Authorization has to say public.
func Cacheability(h *wire.Head, r *Request, p Policy, now time.Time) (t Freshness, ok bool) {
	if r.Bypass || !cacheableStatus(h.Status) {
		return t, false
	}
	general, own := newControl(), newControl()
	aimed, times := false, timeFields{}
	for _, f := range h.Fields {
		switch {
		case f.Kind == wire.Trailer, f.Is("set-cookie"), f.Is("content-range"), f.Is("content-type") && isEventStream(f.Value):
			return t, false
		case f.Is("cache-control"):
			general.add(f.Value)
		case f.Is(Targeted):
			aimed = true
			own.add(f.Value)
		case f.Is("vary") && (wire.HasToken(f.Value, "*") || r.cookies && wire.HasToken(f.Value, "cookie")): // a cookie belongs to one visitor
			return t, false
		default:
			times.add(f)
		}
	}
	c := general
	if aimed {
		c = own
	}
	switch {
	case c.private, c.noStore, c.noCache:
		return t, false
	case !c.public && (r.authorized || r.cookies), p == ImmutableOnly && !(c.public && c.immutable):
		return t, false
	}
	t.Born = times.born(now)
	switch {
	case c.sharedAge != unset:
		t.Fresh = c.sharedAge
	case !aimed && !c.public:
		return t, false
	case c.maxAge != unset:
		t.Fresh = c.maxAge
	case !aimed:
		t.Fresh = times.lifetime(t.Born, now)
	}
	if !c.mustRevalidate {
		t.Stale, t.IfError = max(0, c.whileRevalidate), max(0, c.ifError)
	}
	return t, now.Sub(t.Born) < t.Fresh+t.Stale
}

// isEventStream reports whether a content type is an endless stream of server-sent events.
func isEventStream(contentType []byte) bool {
	kind, _, _ := bytes.Cut(contentType, []byte(";"))
	return is(bytes.TrimSpace(kind), "text/event-stream")
}

// cacheableStatus reports whether responses with a status may be stored. Server errors may not, because the next
// request may succeed.
func cacheableStatus(status int) bool {
	switch status {
	case http.StatusOK, http.StatusNonAuthoritativeInfo, http.StatusMovedPermanently, http.StatusFound, http.StatusTemporaryRedirect,
		http.StatusPermanentRedirect, http.StatusNotFound, http.StatusGone:
		return true
	}
	return false
}

// MayShare reports whether Cacheability might accept a response. It is a fast check for apps without cacheable responses.
func MayShare(h *wire.Head) bool {
	for _, f := range h.Fields {
		if f.Kind != wire.Plain || !f.Is("cache-control") {
			if f.Is(Targeted) {
				return true
			}
			continue
		}
		for rest := f.Value; len(rest) > 0; {
			var name []byte
			if name, _, rest = cutDirective(rest); is(name, "public") || is(name, "s-maxage") {
				return true
			}
		}
	}
	return false
}
