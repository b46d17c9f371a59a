package cache

import (
	"bytes"
	"net/http"
	"strings"
	"time"

	"paas/router/wire"
)

// timeFields holds the Date, Expires and Age headers of a response. Of repeated headers the first one is used.
type timeFields struct {
	date, expires, age []byte
	ambiguous          bool // there are several Expires headers
}

func (t *timeFields) add(f wire.Field) {
	switch {
	case f.Kind == wire.Date && t.date == nil:
		t.date = f.Value
	case f.Is("expires"):
		t.expires, t.ambiguous = f.Value, t.expires != nil
	case f.Is("age") && t.age == nil:
		first, _, _ := bytes.Cut(f.Value, []byte(",")) // RFC 9111, 5.1
		t.age = bytes.TrimSpace(first)
	}
}

// born returns when a response that arrived at now was generated (RFC 9111, 4.2.3).
func (t *timeFields) born(now time.Time) time.Time {
	old := time.Duration(0)
	if at, ok := parseDate(t.date); ok {
		old = max(0, now.Add(-time.Second).Sub(at)) // a date has no fractions
	}
	if n, ok := number(t.age); ok {
		old = max(old, time.Duration(min(n, int64(longest/time.Second)))*time.Second)
	}
	return now.Add(-min(old, longest))
}

// lifetime returns the freshness lifetime that Expires gives: Expires minus Date (RFC 9111, 4.2.1). It is 0 if
// Expires is missing, invalid or repeated.
func (t *timeFields) lifetime(born, now time.Time) time.Duration {
	end, ok := parseDate(t.expires)
	if !ok || t.ambiguous {
		return 0
	}
	date, ok := parseDate(t.date)
	if !ok {
		date = now
	}
	return max(0, min(end.Sub(date), end.Sub(born), longest)) // born may be up to a second after Date
}

// parseDate reads an HTTP date (RFC 9110, 5.6.7). Unlike http.ParseTime, it refuses extra spaces, missing digits and
// zones other than GMT.
func parseDate(value []byte) (time.Time, bool) {
	text := string(value)
	for _, layout := range [...]string{http.TimeFormat, "Monday, 02-Jan-06 15:04:05 GMT", time.ANSIC} {
		if at, err := time.Parse(layout, text); err == nil {
			_, got, _ := strings.Cut(text, " ") // the day of the week is redundant
			_, want, _ := strings.Cut(at.Format(layout), " ")
			return at, strings.EqualFold(got, want)
		}
	}
	return time.Time{}, false
}
