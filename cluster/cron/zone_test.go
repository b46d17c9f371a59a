package cron

import (
	"slices"
	"testing"
	"time"
)

func mustParseIn(t testing.TB, text, zone string) Zoned {
	t.Helper()
	loc, err := time.LoadLocation(zone)
	if err != nil {
		t.Fatal(err)
	}
	z, err := ParseIn(text, loc)
	if err != nil {
		t.Fatal(err)
	}
	return z
}

func TestDueTimesAroundClockChanges(t *testing.T) {
	for _, c := range []struct {
		zone, cron string
		want       []string // consecutive due times, in UTC
	}{
		{"Europe/Berlin", "30 2 * * *", []string{"2027-03-27 01:30", "2027-03-28 01:00", "2027-03-29 00:30"}},
		{"Europe/Berlin", "30 2 * * *", []string{"2027-10-30 00:30", "2027-10-31 00:30", "2027-11-01 01:30"}},
		{"Europe/Berlin", "0,30 2,3 * * *", []string{"2027-03-27 02:30", "2027-03-28 01:00", "2027-03-28 01:30"}},
		{"Europe/Berlin", "30 * * * *", []string{"2027-10-30 23:30", "2027-10-31 00:30", "2027-10-31 01:30", "2027-10-31 02:30"}},
		{"Europe/Berlin", "@hourly", []string{"2027-03-28 00:00", "2027-03-28 01:00", "2027-03-28 02:00"}},
		{"America/Santiago", "@daily", []string{"2027-09-04 04:00", "2027-09-05 04:00", "2027-09-06 03:00"}},
		{"America/Santiago", "30 23 * * *", []string{"2027-04-03 02:30", "2027-04-04 02:30", "2027-04-05 03:30"}},
		{"Australia/Lord_Howe", "15 2 * * *", []string{"2027-10-01 15:45", "2027-10-02 15:30", "2027-10-03 15:15"}},
		{"Australia/Lord_Howe", "45 1 * * *", []string{"2027-04-02 14:45", "2027-04-03 14:45", "2027-04-04 15:15"}},
		{"Europe/Berlin", "@yearly", []string{"2039-12-31 23:00", "2040-12-31 23:00", "2041-12-31 23:00"}},
		{"UTC", "0 0 29 2 *", []string{"2096-02-29 00:00", "2104-02-29 00:00"}},
		{"UTC", "@Weekly", []string{"2027-01-03 00:00", "2027-01-10 00:00"}},
	} {
		z := mustParseIn(t, c.cron, c.zone)
		at, _ := time.Parse("2006-01-02 15:04", c.want[0])
		var got []string
		for at = z.Last(at); len(got) < len(c.want); at = z.Next(at) {
			got = append(got, at.Format("2006-01-02 15:04"))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%q in %s: got %q, want %q", c.cron, c.zone, got, c.want)
		}
	}
}

func TestDailyScheduleIsDueOnceEveryDay(t *testing.T) {
	for _, zone := range []string{"Europe/Berlin", "America/Santiago", "Australia/Lord_Howe", "America/New_York"} {
		for _, text := range []string{"0 0 * * *", "30 0 * * *", "45 1 * * *", "0 2 * * *", "15 2 * * *", "0 3 * * *", "30 23 * * *"} {
			z := mustParseIn(t, text, zone)
			at := time.Date(2027, 1, 1, 0, 0, -1, 0, z.zone)
			for day := 1; day <= 365; day++ {
				next := z.Next(at)
				checkNeighbors(t, z, at)
				if at = next; at.In(z.zone).YearDay() != day {
					t.Fatalf("%q in %s: day %d is due at %s", text, zone, day, at.In(z.zone))
				}
			}
		}
	}
}

// checkNeighbors checks that Last and Next agree that nothing is due between them.
func checkNeighbors(t *testing.T, z Zoned, at time.Time) {
	last, next := z.Last(at), z.Next(at)
	if last.After(at) || !next.After(at) || !z.Last(next).Equal(next) || !z.Last(next.Add(-time.Nanosecond)).Equal(last) ||
		!z.Next(last).Equal(next) {
		t.Fatalf("%+v at %s: last %s, next %s", z, at, last, next)
	}
}

func FuzzParseIn(f *testing.F) {
	for i, text := range []string{"@daily", "@reboot", "@", "@every 7m", "*/60 22-2 * * *", "* * * * *", "30 2 * * *", "0 * 31 12 *", "*/7 1-3 * * sun"} {
		f.Add(text, uint32(1824944400+i*900)) // Berlin's clocks go back
	}
	zones := []*time.Location{mustParseIn(f, "@daily", "Europe/Berlin").zone, mustParseIn(f, "@daily", "Australia/Lord_Howe").zone}
	f.Fuzz(func(t *testing.T, text string, unix uint32) {
		for _, zone := range zones {
			if z, err := ParseIn(text, zone); err == nil {
				checkNeighbors(t, z, time.Unix(int64(unix), 0))
			}
		}
	})
}
