package cron

import (
	"errors"
	"fmt"
	"math/bits"
	"strconv"
	"strings"
	"time"
)

// Schedule is a parsed cron expression, in UTC. In each field, bit n is set if the value n matches.
type Schedule struct {
	minutes, hours, days, months, weekdays uint64
	// eitherDay is set if both days and weekdays are restricted. A day then has to match only one of them.
	eitherDay bool
}

// ErrNever is the error for a valid expression that matches no date, such as February 31.
var ErrNever = errors.New("that day does not occur in those months")

// fieldSpecs lists the range and the value names of each field, in order.
var fieldSpecs = [5]struct {
	name      string
	low, high int
	names     string // three letters for each value, starting at low
}{
	{"minute", 0, 59, ""},
	{"hour", 0, 23, ""},
	{"day of the month", 1, 31, ""},
	{"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
	{"day of the week", 0, 7, "sunmontuewedthufrisat"},
}

// Parse parses the five fields of an expression. It accepts numbers, names of months and days, "*", ranges, lists,
// and steps such as "*/15". The text of an error is fit to be shown to users.
func Parse(text string) (Schedule, error) { return parse(text, parseRange) }

// parse parses an expression with a parser for the elements of its lists.
func parse(text string, element func(part string, field int) (uint64, bool)) (Schedule, error) {
	fields := strings.Fields(text)
	if len(fields) != len(fieldSpecs) {
		return Schedule{}, fmt.Errorf("expected 5 fields (minute, hour, day of the month, month, day of the week), got %d",
			len(fields))
	}
	var sets [len(fieldSpecs)]uint64
	for i, field := range fields {
		for part := range strings.SplitSeq(strings.ToLower(field), ",") {
			set, ok := element(part, i)
			if !ok {
				if len(part) > 60 {
					part = part[:57] + "…"
				}
				f := fieldSpecs[i]
				return Schedule{}, fmt.Errorf("%q is not a valid %s: the range is %d to %d", part, f.name, f.low, f.high)
			}
			sets[i] |= set
		}
	}
	sets[4] = (sets[4] | sets[4]>>7) & 0x7f // 7 is Sunday, too
	c := Schedule{sets[0], sets[1], sets[2], sets[3], sets[4], fields[2][0] != '*' && fields[4][0] != '*'}
	if c.Last(time.Date(2024, time.December, 31, 0, 0, 0, 0, time.UTC)).IsZero() {
		return Schedule{}, ErrNever
	}
	return c, nil
}

// parseRange parses one element of a list: "*", "5" or "1-5", each with an optional step.
func parseRange(part string, field int) (set uint64, ok bool) {
	f := fieldSpecs[field]
	span, by, stepped := strings.Cut(part, "/")
	step := 1
	if stepped {
		if step, ok = parseValue(by, 1, f.high, ""); !ok {
			return 0, false
		}
	}
	from, to := f.low, f.high
	if span != "*" {
		first, last, ranged := strings.Cut(span, "-")
		if from, ok = parseValue(first, f.low, f.high, f.names); !ok {
			return 0, false
		}
		to = from
		if ranged {
			to, ok = parseValue(last, from, f.high, f.names)
		} else if stepped {
			to = f.high
		}
		if !ok {
			return 0, false
		}
	}
	for n := from; n <= to; n += step {
		set |= 1 << n
	}
	return set, true
}

// parseValue parses a number from low to high, or one of names.
func parseValue(text string, low, high int, names string) (int, bool) {
	if i := strings.Index(names, text); len(text) == 3 && i >= 0 && i%3 == 0 {
		n := i / 3
		if strings.HasPrefix(names, "jan") {
			n++
		} else if n == 0 && low > 0 {
			n = 7 // "fri-sun" ends with the week
		}
		return n, n >= low
	}
	n, err := strconv.Atoi(text)
	return n, err == nil && n >= low && n <= high && text[0] != '+' && text[0] != '-'
}

// longestGap is the number of days between two leap days around a year such as 2100.
const longestGap = 8*366 + 1

// Last returns the latest time at or before t that matches c, or the zero time if there is none.
func (c Schedule) Last(t time.Time) time.Time {
	t = t.UTC()
	year, month, day := t.Date()
	latest := t.Hour()*60 + t.Minute()
	for back := range longestGap {
		d := time.Date(year, month, day-back, 0, 0, 0, 0, time.UTC)
		if c.matchesDay(d) {
			if minute, ok := c.lastMinute(latest); ok {
				return d.Add(time.Duration(minute) * time.Minute)
			}
		}
		latest = 24*60 - 1
	}
	return time.Time{}
}

// matchesDay reports whether the date of d matches c.
func (c Schedule) matchesDay(d time.Time) bool {
	day, weekday := c.days>>d.Day()&1 == 1, c.weekdays>>int(d.Weekday())&1 == 1
	return c.months>>int(d.Month())&1 == 1 && (day && weekday || c.eitherDay && (day || weekday))
}

// lastMinute returns the last minute of a day, up to latest, that matches c.
func (c Schedule) lastMinute(latest int) (int, bool) {
	hour := latest / 60
	if c.hours>>hour&1 == 1 {
		if m := c.minutes & (1<<(latest%60+1) - 1); m != 0 {
			return hour*60 + bits.Len64(m) - 1, true
		}
	}
	if h := c.hours & (1<<hour - 1); h != 0 {
		return (bits.Len64(h)-1)*60 + bits.Len64(c.minutes) - 1, true
	}
	return 0, false
}
