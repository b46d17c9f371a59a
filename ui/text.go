package ui

import (
	"errors"
	"fmt"
	"html/template"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"paas/cluster"
)

// functions returns the functions of the templates.
func functions(files *assets) template.FuncMap {
	return template.FuncMap{
		"asset":    func(name string) string { return files.addresses[name] },
		"ago":      func(t time.Time) string { return ago(t, time.Now()) },
		"span":     span,
		"grouped":  grouped,
		"until":    func(t time.Time) string { return span(time.Until(t).Round(time.Minute)) },
		"clock":    func(t time.Time) string { return t.UTC().Format("15:04") },
		"iso":      func(t time.Time) string { return t.UTC().Format(time.RFC3339) },
		"bytes":    size,
		"capital":  capital,
		"short":    shortCommit,
		"initials": initials,

		"loginWith": loginWith,
		"join":      func(words []string) string { return strings.Join(words, ", ") },
	}
}

// ago returns the time since t in one unit: "3 min", "2 days".
func ago(t, now time.Time) string {
	if t.IsZero() {
		return "never"
	}
	return span(now.Sub(t))
}

// span formats a duration in the largest unit that it fills.
func span(d time.Duration) string {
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

// size formats a number of bytes: "311 MB".
func size(n int64) string {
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

// percent formats a share with its significant digits; "0" is exactly zero.
func percent(share float64) string {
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

// rate formats a rate per second: "412", "0.3".
func rate(v float64) string {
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

// delay formats a latency: "182 ms", "2.1 s".
func delay(d time.Duration) string {
	if d < 995*time.Millisecond {
		return fmt.Sprintf("%d ms", max(1, d.Round(time.Millisecond)/time.Millisecond))
	}
	return strconv.FormatFloat(d.Seconds(), 'f', 1, 64) + " s"
}

// count formats a number with its noun: "no apps", "1 app", "3 apps".
func count(n int, one, more string) string {
	switch n {
	case 0:
		return "no " + more
	case 1:
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + more
}

// grouped formats n with a thin space between thousands: "1 482 911".
func grouped(n uint64) string {
	text := strconv.FormatUint(n, 10)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "\u2009" + text[i:]
	}
	return text
}

func capital(s string) string {
	r, n := utf8.DecodeRuneInString(s)
	return string(unicode.ToUpper(r)) + s[n:]
}

// sentence formats an error as one sentence.
func sentence(err error) string {
	var e *cluster.Error
	if !errors.As(err, &e) {
		return "Something went wrong. See the server's log for details."
	}
	return capital(e.Error()) + "."
}

// shortCommit abbreviates a commit hash.
func shortCommit(hash string) string { return hash[:min(7, len(hash))] }

// initials returns one or two letters for a user's avatar.
func initials(name string) string {
	var out []rune
	for _, word := range strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		r, _ := utf8.DecodeRuneInString(word)
		if out = append(out, unicode.ToUpper(r)); len(out) == 2 {
			break
		}
	}
	return string(out)
}
