package cron

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestLast(t *testing.T) {
	for _, c := range []struct{ cron, at, want string }{
		{"0 8 * * *", "2026-03-01 08:00", "2026-03-01 08:00"},
		{"0 8 * * *", "2026-03-01 07:59", "2026-02-28 08:00"},
		{"0 8 * * *", "2028-03-01 07:59", "2028-02-29 08:00"},
		{"30 23 31 * *", "2026-05-01 00:00", "2026-03-31 23:30"},
		{"0 0 30 * *", "2026-03-29 12:00", "2026-01-30 00:00"},
		{"0 0 29 2 *", "2103-05-01 00:00", "2096-02-29 00:00"},
		{"*/15 * * * *", "2026-01-01 00:14", "2026-01-01 00:00"},
		{"*/15 9-17 * * *", "2026-01-01 00:14", "2025-12-31 17:45"},
		{"5/20 * * * *", "2026-01-01 10:50", "2026-01-01 10:45"},
		{"0 8 * * 1-5", "2026-12-20 12:00", "2026-12-18 08:00"},
		{"0 8 * * MON,wed", "2026-12-20 12:00", "2026-12-16 08:00"},
		{"0 8 * * fri-sun", "2026-12-21 07:00", "2026-12-20 08:00"},
		{"0 8 * * 0", "2026-12-21 07:00", "2026-12-20 08:00"},
		{"0 8 * * 7", "2026-12-21 07:00", "2026-12-20 08:00"},
		{"0 0 1 jan *", "2026-12-21 07:00", "2026-01-01 00:00"},
		{"0 0 13 * fri", "2026-12-16 07:00", "2026-12-13 00:00"},
		{"0 0 13 * fri", "2026-12-19 07:00", "2026-12-18 00:00"},
		{"59 23 * * *", "2026-12-19 23:58", "2026-12-18 23:59"},
	} {
		parsed, err := Parse(c.cron)
		if err != nil {
			t.Errorf("%s: %v", c.cron, err)
			continue
		}
		at, err := time.Parse("2006-01-02 15:04", c.at)
		if err != nil {
			t.Fatal(err)
		}
		if got := parsed.Last(at.Add(59 * time.Second)).Format("2006-01-02 15:04"); got != c.want {
			t.Errorf("%s at %s: %s, want %s", c.cron, c.at, got, c.want)
		}
	}
}

func TestParseErrors(t *testing.T) {
	for text, why := range map[string]string{
		"": "got 0", "0 8 * *": "got 4", "60 8 * * *": "minute", "0 24 * * *": "hour",
		"0 8 0 * *": "day of the month", "0 8 * 13 *": "month",
		"0 8 * * 8": "day of the week", "0 8 * * mo": "day of the week", "0 8 * * monday": "day of the week",
		"5-1 * * * *": "minute", "*/0 * * * *": "minute",
		"+5 * * * *": "minute", ",5 * * * *": "minute", "1-2-3 * * * *": "minute", "0 0 31 2 *": "does not occur",
		"0 0 31 apr,jun *": "does not occur", "0 8 * * onm": "day of the week",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%q: %v, want an error with %q", text, err, why)
		}
	}
}

// The last time is the newest minute whose fields are all in the sets.
func TestLastMatchesLinearSearch(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := Schedule{minutes: rapid.Uint64Range(1, 1<<60-1).Draw(t, "minutes"),
			hours: rapid.Uint64Range(1, 1<<24-1).Draw(t, "hours"), days: 1<<32 - 2,
			months: 1<<13 - 2, weekdays: rapid.Uint64Range(1, 1<<7-1).Draw(t, "weekdays")}
		at := time.Unix(rapid.Int64Range(0, 4e9).Draw(t, "at"), 0).UTC()
		want := at.Truncate(time.Minute)
		for c.minutes>>want.Minute()&1 == 0 || c.hours>>want.Hour()&1 == 0 || c.weekdays>>int(want.Weekday())&1 == 0 {
			want = want.Add(-time.Minute)
		}
		if got := c.Last(at); !got.Equal(want) {
			t.Fatalf("%s, want %s", got, want)
		}
	})
}
