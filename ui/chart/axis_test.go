package chart

import (
	"strings"
	"testing"
	"time"
)

func TestTicksAreRoundOnTheLocalClock(t *testing.T) {
	for _, c := range []struct {
		zone, end string
		length    time.Duration
		want      string
	}{
		{"UTC", "2027-01-05 14:08", time.Hour, "13:15 13:30 13:45 14:00"},
		{"UTC", "2027-01-05 14:08", 15 * time.Minute, "13:55 14:00 14:05"},
		{"Asia/Kathmandu", "2027-01-05 14:08", day, "18:00 00:00 06:00 12:00"},
		{"Europe/Berlin", "2027-03-28 14:08", day, "18:00 00:00 06:00 12:00"}, // the clocks go forward
		{"America/Denver", "2027-01-05 14:08", 7 * day, "31 Dec 2 Jan 4 Jan"},
		{"UTC", "2027-01-31 14:08", 30 * day, "8 Jan 15 Jan 22 Jan 29 Jan"},
	} {
		zone, err := time.LoadLocation(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		end, err := time.ParseInLocation("2006-01-02 15:04", c.end, zone)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, tick := range Ticks(end.Add(-c.length), end) {
			got = append(got, tick.Text)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%v before %s in %s: got %v, want %s", c.length, c.end, c.zone, got, c.want)
		}
	}
}

func FuzzPeriodOf(f *testing.F) {
	for _, value := range []string{"", "720h", "1798000000-1798003600", "1798000000-1798000001", "5-3", "1-999999999999", "-1-2"} {
		f.Add(value)
	}
	now := time.Unix(1_799_000_000, 0).UTC()
	f.Fuzz(func(t *testing.T, value string) {
		p := PeriodOf(value, now)
		axis := p.Axis()
		if p.To.After(now) || p.To.Sub(p.From) < shortestPeriod || axis.Points < 2 || axis.Points > 100 || len(Ticks(p.From, p.To)) > maxTicks+1 {
			t.Errorf("%q is %+v with %+v", value, p, axis)
		}
		if again := PeriodOf(p.Value, now); again != p {
			t.Errorf("%+v is read back as %+v", p, again)
		}
	})
}

func TestChartsOfANewAppStartWithIt(t *testing.T) {
	now := time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)
	for age, want := range map[time.Duration]time.Duration{-time.Hour: 2 * time.Minute, time.Second: 2 * time.Minute,
		450 * time.Second: 8 * time.Minute, day: time.Hour} {
		if axis := PeriodOf("1h", now).AxisSince(now.Add(-age)); now.Sub(axis.Start) != want || !axis.End().Equal(now) {
			t.Errorf("at the age of %v, the axis goes from %v to %v", age, axis.Start, axis.End())
		}
	}
}
