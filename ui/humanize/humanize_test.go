package humanize

import (
	"testing"
	"time"
)

func TestTextIsHumanReadable(t *testing.T) {
	for want, got := range map[string]string{
		"3 min": Span(3*time.Minute + 50*time.Second), "1 day": Span(30 * time.Hour),
		"70 days": Span(70 * 24 * time.Hour), "99 days": Span(99 * 24 * time.Hour),
		"3 months": Span(100 * 24 * time.Hour), "0 s": Span(0),
		"311 MB": Bytes(311 << 20), "1.5 GB": Bytes(3 << 29), "12 B": Bytes(12),
		"0": Percent(0), "< 0.01%": Percent(0.00001), "0.02%": Percent(0.0002), "1.8%": Percent(0.018), "54%": Percent(0.54),
		"182 ms": Delay(182 * time.Millisecond), "2.1 s": Delay(2100 * time.Millisecond),
		"no apps": Count(0, "app", "apps"), "1 app": Count(1, "app", "apps"), "3 apps": Count(3, "app", "apps"),
		"40 apps":  Count(40, "app", "apps"),
		"1 m 10 s": Elapsed(70 * time.Second), "1.4 s": Elapsed(1400 * time.Millisecond),
		"ML":  Initials("mara lindqvist-x"),
		"999": Grouped(999), "1\u2009000": Grouped(1000), "1\u2009482\u2009911": Grouped(1482911),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
