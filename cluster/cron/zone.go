package cron

import (
	"errors"
	"fmt"
	"math/bits"
	"strings"
	"time"
	_ "time/tzdata" // hosts may have no zone database
)

// macros are the abbreviations that ParseIn accepts.
var macros = map[string]string{
	"@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
	"@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
}

// Zoned is a cron expression in a time zone.
//
// When clocks go forward, the skipped times are due once, at the change. When they go back, a repeated time is due only
// the first time. An expression for every hour is an exception: it is due whenever the clock matches.
type Zoned struct {
	wall Schedule
	zone *time.Location
	// every replaces both if it is set. Its multiples count from the zero time, so every leader finds the same ones.
	every time.Duration
}

// ParseIn is like Parse for a time zone, and also accepts abbreviations such as "@daily", intervals such as
// "@every 10m", and the other forms that Extended describes.
func ParseIn(text string, zone *time.Location) (Zoned, error) {
	if name := strings.ToLower(strings.TrimSpace(text)); strings.HasPrefix(name, "@") {
		if interval, ok := strings.CutPrefix(name, "@every"); ok {
			every, err := parseInterval(interval)
			return Zoned{zone: zone, every: every}, err
		}
		if name == "@reboot" {
			return Zoned{}, errors.New("a cluster has no boot time; use a release command, or the command of a process")
		}
		var ok bool
		if text, ok = macros[name]; !ok {
			return Zoned{}, fmt.Errorf("%.60q is not one of @hourly, @daily, @weekly, @monthly, @yearly and @every", name)
		}
	}
	wall, err := parse(text, parseExtendedRange)
	return Zoned{wall: wall, zone: zone}, err
}

// Last returns the latest due time at or before t, in UTC.
func (z Zoned) Last(t time.Time) time.Time {
	if z.every > 0 {
		return t.UTC().Truncate(z.every)
	}
	if !z.everyHour() {
		return z.firstReached(z.wall.Last(z.latestWall(t)))
	}
	for {
		offset, start, _ := z.period(t)
		if due := z.wall.Last(t.Add(offset)).Add(-offset); start.IsZero() || !due.Before(start) {
			return due
		}
		t = start.Add(-time.Second)
	}
}

// Next returns the first due time after t, in UTC.
func (z Zoned) Next(t time.Time) time.Time {
	if z.every > 0 {
		return z.Last(t).Add(z.every)
	}
	if !z.everyHour() {
		return z.firstReached(z.wall.next(z.latestWall(t)))
	}
	for from := t.Add(time.Nanosecond); ; {
		offset, _, end := z.period(from)
		if due := z.wall.next(from.Add(offset - time.Nanosecond)).Add(-offset); end.IsZero() || due.Before(end) {
			return due
		}
		from = end
	}
}

func (z Zoned) everyHour() bool { return z.wall.hours == 1<<24-1 }

// period returns the zone's offset at t, and bounds within which it is constant. A zero bound is open.
func (z Zoned) period(t time.Time) (offset time.Duration, start, end time.Time) {
	t = t.In(z.zone)
	_, seconds := t.Zone()
	start, end = t.ZoneBounds()
	if !end.IsZero() && !end.After(t) { // ZoneBounds ends a leap year a day early
		end = t.Add(time.Hour)
	}
	return time.Duration(seconds) * time.Second, start.UTC(), end.UTC()
}

// latestWall returns the latest time that the zone's clocks have shown until t, as a time in UTC.
func (z Zoned) latestWall(t time.Time) time.Time {
	offset, start, _ := z.period(t)
	wall := t.Add(offset)
	if start.IsZero() {
		return wall
	}
	before := start.Add(-time.Second)
	if old, _, _ := z.period(before); before.Add(old).After(wall) {
		return before.Add(old)
	}
	return wall
}

// firstReached returns the first instant at which the zone's clocks show wall or a later time.
func (z Zoned) firstReached(wall time.Time) time.Time {
	for t := wall.Add(-24 * time.Hour); ; { // no offset is larger
		offset, _, end := z.period(t)
		switch at := wall.Add(-offset); {
		case at.Before(t):
			return t
		case end.IsZero() || at.Before(end):
			return at
		}
		t = end
	}
}

// next returns the first time after t that matches c, or the zero time if there is none.
func (c Schedule) next(t time.Time) time.Time {
	t = t.UTC().Add(time.Minute)
	year, month, day := t.Date()
	hour, minute := t.Hour(), t.Minute()
	for ahead := range longestGap {
		if d := time.Date(year, month, day+ahead, 0, 0, 0, 0, time.UTC); c.matchesDay(d) {
			if m := c.minutes >> minute; m != 0 && c.hours>>hour&1 == 1 {
				return d.Add(time.Duration(hour*60+minute+bits.TrailingZeros64(m)) * time.Minute)
			}
			if h := c.hours >> (hour + 1); h != 0 {
				return d.Add(time.Duration((hour+1+bits.TrailingZeros64(h))*60+bits.TrailingZeros64(c.minutes)) * time.Minute)
			}
		}
		hour, minute = 0, 0
	}
	return time.Time{}
}
