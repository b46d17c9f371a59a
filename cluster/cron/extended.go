package cron

import (
	"errors"
	"math"
	"strings"
	"time"
)

const maxInterval = 366 * 24 * time.Hour

// Extended reports whether text is valid for ParseIn only because that accepts intervals, steps that exceed their
// field, and ranges that wrap around. Older versions of paas reject these.
func Extended(text string) bool {
	_, basic := Parse(text)
	_, err := ParseIn(text, time.UTC)
	return err == nil && basic != nil && macros[strings.ToLower(strings.TrimSpace(text))] == ""
}

// parseExtendedRange is parseRange, and also accepts a step of any size, and a range such as "22-2".
func parseExtendedRange(part string, field int) (set uint64, ok bool) {
	if set, ok = parseRange(part, field); ok {
		return set, true
	}
	f := fieldSpecs[field]
	span, by, stepped := strings.Cut(part, "/")
	step := 1
	if stepped {
		if step, ok = parseValue(by, 1, math.MaxInt32, ""); !ok {
			return 0, false
		}
	}
	if span == "*" { // the step exceeds the field
		return 1 << f.low, true
	}
	first, last, _ := strings.Cut(span, "-")
	from, validFrom := parseValue(first, f.low, f.high, f.names)
	to, validTo := parseValue(last, f.low, f.high, f.names)
	if !validFrom || !validTo {
		return 0, false
	}
	cycle := f.high - f.low + 1
	if field == len(fieldSpecs)-1 { // Sunday has two numbers
		cycle--
	}
	if to < from {
		to += cycle
	}
	for n := from; n <= to; n += step {
		set |= 1 << (f.low + (n-f.low)%cycle)
	}
	return set, true
}

// parseInterval parses the argument of "@every".
func parseInterval(text string) (time.Duration, error) {
	d, err := time.ParseDuration(strings.TrimSpace(text))
	if err != nil || d < time.Minute || d > maxInterval || d%time.Second != 0 {
		return 0, errors.New("@every needs an interval from 1 minute to 1 year, in the units h, m and s, such as 10m or 1h30m")
	}
	return d, nil
}
