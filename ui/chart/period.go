package chart

import (
	"fmt"
	"slices"
	"time"
)

// Period is the time range that a page shows.
type Period struct {
	// Value is its form in a URL: a duration before now, such as "1h", or two Unix times, as in "1767225600-1767229200".
	Value    string
	From, To time.Time
	// Fixed is set for the second form, which dragging across a chart selects.
	Fixed bool
}

// Choice is a period that a page offers.
type Choice struct {
	Value, Name string
	length      time.Duration
}

var choices = []Choice{{"15m", "Last 15 minutes", 15 * time.Minute}, {"1h", "Last hour", time.Hour}, {"6h", "Last 6 hours", 6 * time.Hour},
	{"24h", "Last day", day}, {"168h", "Last week", 7 * day}, {"720h", "Last 30 days", 30 * day}}

// shortestPeriod keeps a zoomed chart from having fewer than a few samples.
const shortestPeriod = 2 * time.Minute

// PeriodOf parses the Value of a Period. Anything else is the last hour. The times have the zone of now.
func PeriodOf(value string, now time.Time) Period {
	var from, to int64
	if n, _ := fmt.Sscanf(value, "%12d-%12d", &from, &to); n == 2 && 0 < from && from < to && from < now.Unix() {
		p := Period{Value: fmt.Sprintf("%d-%d", from, to), Fixed: true, To: time.Unix(min(to, now.Unix()), 0).In(now.Location())}
		length := min(max(p.To.Sub(time.Unix(from, 0)), shortestPeriod), 366*day)
		p.From = p.To.Add(-length)
		return p
	}
	c := choices[1]
	if i := slices.IndexFunc(choices, func(c Choice) bool { return c.Value == value }); i >= 0 {
		c = choices[i]
	}
	return Period{Value: c.Value, From: now.Add(-c.length), To: now}
}

// Since returns the Value of the shortest period that reaches back to t.
func Since(t, now time.Time) string {
	for _, c := range choices {
		if now.Sub(t) < c.length {
			return c.Value
		}
	}
	return choices[len(choices)-1].Value
}

// Choices returns the periods to offer, including p.
func (p Period) Choices() []Choice {
	if !p.Fixed {
		return choices
	}
	end := "15:04"
	if p.From.YearDay() != p.To.YearDay() {
		end = "2 Jan 15:04"
	}
	return append([]Choice{{Value: p.Value, Name: p.From.Format("2 Jan 15:04") + " – " + p.To.Format(end)}}, choices...)
}

// Axis returns the time axis of a chart of p.
func (p Period) Axis() Axis { return AxisOf(p.To, p.To.Sub(p.From)) }

// AxisSince is Axis without the time before first, which has no data. A period that the user has zoomed to stays as it is.
func (p Period) AxisSince(first time.Time) Axis {
	if p.Fixed {
		return p.Axis()
	}
	age := p.To.Sub(first).Truncate(time.Minute) // whole minutes keep the axis still between updates
	return AxisOf(p.To, max(shortestPeriod, min(age, p.To.Sub(p.From)-time.Minute)+time.Minute))
}

// Flags returns the options of paas logs that select p.
func (p Period) Flags() string {
	if !p.Fixed {
		return "--since " + p.Value
	}
	return fmt.Sprintf("--since %s --until %s", p.From.UTC().Format(time.RFC3339), p.To.UTC().Format(time.RFC3339))
}
