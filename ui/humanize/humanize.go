package humanize

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"paas/cluster"
)

// Ago returns the time since t in one unit: "3 min", "2 days".
func Ago(t, now time.Time) string {
	if t.IsZero() {
		return "never"
	}
	return Span(now.Sub(t))
}

// Span formats a duration in the largest unit that it fills.
func Span(d time.Duration) string {
	const day = 24 * time.Hour
	for _, u := range []struct {
		one       time.Duration
		name, all string
	}{{365 * day, "year", "years"}, {30 * day, "month", "months"}, {day, "day", "days"}, {time.Hour, "h",
		"h"}, {time.Minute, "min", "min"}, {time.Second, "s", "s"}} {
		if u.name == "month" && d < 100*day {
			continue // "2 months" would cover both 60 and 89 days
		}
		if n := d / u.one; n == 1 {
			return "1 " + u.name
		} else if n > 1 {
			return fmt.Sprintf("%d %s", n, u.all)
		}
	}
	return "0 s"
}

// Bytes formats a number of bytes: "311 MB".
func Bytes(n int64) string {
	units := []string{"B", "KB", "MB", "GB", "TB"}
	v, u := float64(n), 0
	for v >= 1024 && u < len(units)-1 {
		v, u = v/1024, u+1
	}
	if v < 10 && u > 0 {
		return strconv.FormatFloat(v, 'f', 1, 64) + " " + units[u]
	}
	return strconv.FormatFloat(v, 'f', 0, 64) + " " + units[u]
}

// Percent formats a share with its significant digits; "0" is exactly zero.
func Percent(share float64) string {
	p := share * 100
	switch {
	case p == 0 || math.IsNaN(p):
		return "0"
	case p < 0.01:
		return "< 0.01%"
	case p < 0.995:
		return strconv.FormatFloat(p, 'f', 2, 64) + "%"
	case p < 9.95:
		return strconv.FormatFloat(p, 'f', 1, 64) + "%"
	}
	return strconv.FormatFloat(p, 'f', 0, 64) + "%"
}

// Rate formats a rate per second: "412", "0.3".
func Rate(v float64) string {
	switch {
	case v == 0 || math.IsNaN(v):
		return "0"
	case v < 0.1:
		return "< 0.1"
	case v < 10:
		return strings.TrimSuffix(strconv.FormatFloat(v, 'f', 1, 64), ".0")
	}
	return strconv.FormatFloat(v, 'f', 0, 64)
}

// Delay formats a latency: "182 ms", "2.1 s".
func Delay(d time.Duration) string {
	if d < 995*time.Millisecond {
		return fmt.Sprintf("%d ms", max(1, d.Round(time.Millisecond)/time.Millisecond))
	}
	return strconv.FormatFloat(d.Seconds(), 'f', 1, 64) + " s"
}

// Count formats a number with its noun: "no apps", "1 app", "3 apps".
func Count(n int, one, more string) string {
	switch n {
	case 0:
		return "no " + more
	case 1:
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + more
}

// Grouped formats n with a thin space between thousands: "1 482 911".
func Grouped(n uint64) string {
	text := strconv.FormatUint(n, 10)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "\u2009" + text[i:]
	}
	return text
}

// Capital returns s with its first letter in upper case, unless it starts with a name such as "web.1" or "v2".
func Capital(s string) string {
	r, n := utf8.DecodeRuneInString(s)
	if word, _, _ := strings.Cut(s, " "); n == 0 || strings.ContainsAny(strings.TrimRight(word, ".:"), "0123456789._/-") {
		return s
	}
	return string(unicode.ToUpper(r)) + s[n:]
}

// Sentence formats an error as one sentence.
func Sentence(err error) string {
	var e *cluster.Error
	if !errors.As(err, &e) {
		return "Something went wrong. See the server's log for details."
	}
	return Capital(e.Error()) + "."
}

// ShortCommit abbreviates a commit hash.
func ShortCommit(hash string) string { return hash[:min(7, len(hash))] }

// Initials returns one or two letters for a user's avatar.
func Initials(name string) string {
	var out []rune
	for _, word := range strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		r, _ := utf8.DecodeRuneInString(word)
		if out = append(out, unicode.ToUpper(r)); len(out) == 2 {
			break
		}
	}
	return string(out)
}

// Elapsed formats the duration of a step: "1 m 10 s".
func Elapsed(d time.Duration) string {
	switch {
	case d < 10*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < time.Minute:
		return fmt.Sprintf("%.0f s", d.Seconds())
	}
	return fmt.Sprintf("%d m %d s", int(d.Minutes()), int(d.Seconds())%60)
}

// Replicas formats a replica count: "1 replica", "0 replicas".
func Replicas(n int) string {
	if n == 1 {
		return "1 replica"
	}
	return fmt.Sprintf("%d replicas", n)
}

// ItsReplicas begins a sentence about all replicas of an app.
func ItsReplicas(n int, one, many string) string {
	if n == 1 {
		return "Its replica " + one
	}
	return fmt.Sprintf("Its %d replicas %s", n, many)
}
