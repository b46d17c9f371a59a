package issuance

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

const letsEncrypt = "https://acme-v02.api.letsencrypt.org/directory"

// TestFailuresStayWithinTheLimit: whatever moments routers choose, no window of an hour
// holds more than 5 orders that failed, and there is always a next one.
func TestFailuresStayWithinTheLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := LimitsOf(letsEncrypt)
		now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
		var o HostOrders
		var began []time.Time
		for range rapid.IntRange(1, 60).Draw(t, "orders") {
			if now.Before(o.Until) {
				now = o.Until
			}
			o = o.Begin(l, now)
			began = append(began, now)
			if n := len(within(began, l.FailureWindow, now)); n > l.Failures {
				t.Fatalf("%d failures within an hour", n)
			}
			if wait := o.Until.Sub(now); wait <= 0 || wait > time.Hour && len(began) <= triesBeforeLongPause || wait > longPause {
				t.Fatalf("the next order waits %v", wait)
			}
			now = now.Add(time.Duration(rapid.IntRange(0, 5400).Draw(t, "late")) * time.Second)
		}
	})
}

func TestNewNamesFollowATokenBucket(t *testing.T) {
	l := LimitsOf(letsEncrypt)
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	first := now
	var o DomainOrders
	ordered := 0
	for ; now.Before(first.Add(21 * 24 * time.Hour)); now = now.Add(time.Minute) {
		for !o.Next(l, now).After(now) {
			o = o.Begin(l, now)
			ordered++
		}
		if want := 50 + int(now.Sub(first)/(7*24*time.Hour/50)); ordered != want || len(o.Issued) > 100 {
			t.Fatalf("after %v: %d names ordered and %d recorded, want %d", now.Sub(first), ordered, len(o.Issued), want)
		}
	}
	if o.Next(l, now).After(now) {
		t.Errorf("after 3 weeks the next one waits until %v", o.Next(l, now))
	}
	undone := o.Begin(l, now).Undo(now)
	if undone.Next(l, now).After(now) {
		t.Error("an order that failed still counts")
	}
	if other := LimitsOf("https://ca.internal/acme"); o.Next(other, first).After(first) {
		t.Error("another authority has the limit of Let's Encrypt")
	}
}

func TestOrdersWithoutValidationCountLess(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var o HostOrders
	for range 20 {
		o = o.Refuse(now)
		if wait := o.Until.Sub(now); wait < time.Minute || wait > 15*time.Minute {
			t.Fatalf("the next order waits %v", wait)
		}
		now = o.Until
	}
	if len(o.Failed) != 0 {
		t.Errorf("%d validations counted, want none", len(o.Failed))
	}
}

func TestRetryAfterIsHeeded(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	o := DomainOrders{Until: now.Add(3 * time.Hour)}
	if next := o.Next(LimitsOf("https://ca.internal/acme"), now); !next.Equal(o.Until) {
		t.Errorf("next order at %v, want %v", next, o.Until)
	}
}

func TestRegisteredDomain(t *testing.T) {
	for host, want := range map[string]string{"shop.example.com": "example.com", "a.b.example.co.uk": "example.co.uk",
		"example.com": "example.com", "com": "com"} {
		if got := Registered(host); got != want {
			t.Errorf("Registered(%s) = %s, want %s", host, got, want)
		}
	}
}
