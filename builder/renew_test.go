package builder

import (
	"testing"
	"time"
)

func TestBasesArePulledDailyOrOnRenew(t *testing.T) {
	b := &Builder{asked: map[string]time.Time{}, misses: map[string]*pullError{}}
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for _, c := range []struct {
		what  string
		after time.Duration
		since time.Duration // of Request.Renew, after now; 0 is none
		due   bool
	}{
		{"the first time", 0, 0, true},
		{"an hour later", time.Hour, 0, false},
		{"a wish", 2 * time.Hour, 2 * time.Hour, true},
		{"the same wish, of the next app", 3 * time.Hour, 2 * time.Hour, false},
		{"a day later", 27 * time.Hour, 0, true},
	} {
		var since time.Time
		if c.since > 0 {
			since = now.Add(c.since)
		}
		if got := b.due("debian", now.Add(c.after), since); got != c.due {
			t.Errorf("%s: due %t, want %t", c.what, got, c.due)
		}
	}
	b.miss("debian", &pullError{at: now})
	if b.recentPullError("debian", now.Add(time.Minute), time.Time{}) == nil || b.recentPullError("debian", now.Add(time.Minute), now.Add(time.Second)) != nil {
		t.Error("a wish has to try again what could not be pulled before it")
	}
}
