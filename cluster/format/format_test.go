package format

import (
	"testing"
	"time"
)

func TestCountUsesThePlural(t *testing.T) {
	for _, c := range []struct {
		n          int
		noun, want string
	}{{0, "file", "0 files"}, {1, "process", "1 process"}, {2, "one-off process", "2 one-off processes"}} {
		if got := Count(c.n, c.noun); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestDurationsAreShownAsTheyAreTyped(t *testing.T) {
	for _, text := range []string{"30s", "5m", "10m", "1h", "10h", "1h30m", "1m30s", "1h0m30s", "24h", "0s", "1.5s"} {
		d, err := time.ParseDuration(text)
		if got := Duration(d); err != nil || got != text {
			t.Errorf("%s is shown as %s (%v)", text, got, err)
		}
	}
}

func TestShellQuoteEscapesQuotes(t *testing.T) {
	if got, want := ShellQuote("it's $HOME"), `'it'\''s $HOME'`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestUnitsSuitTheAmount(t *testing.T) {
	for want, got := range map[string]string{
		"3 min": Span(3*time.Minute + 50*time.Second), "1 day": Span(30 * time.Hour),
		"70 days": Span(70 * 24 * time.Hour), "99 days": Span(99 * 24 * time.Hour),
		"3 months": Span(100 * 24 * time.Hour), "0 s": Span(0),
		"182 ms": Latency(182 * time.Millisecond), "2.1 s": Latency(2100 * time.Millisecond),
		"311 MiB": Bytes(311 << 20), "1.5 GiB": Bytes(3 << 29), "1 KiB": Bytes(12),
		"1m10s": Elapsed(70 * time.Second), "1.4s": Elapsed(1420 * time.Millisecond), "30h": Age(30 * time.Hour),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDays(t *testing.T) {
	for d, want := range map[time.Duration]string{900 * 24 * time.Hour: "900 days", 36 * time.Hour: "36h0m0s", time.Second: "1s"} {
		if got := Days(d); got != want {
			t.Errorf("%d: %s, want %s", d, got, want)
		}
	}
}

func TestUptime(t *testing.T) {
	for d, want := range map[time.Duration]string{-time.Second: "0.0s", 812 * time.Millisecond: "0.8s", 42*time.Second + 300*time.Millisecond: "42s", 187 * time.Second: "3m7s"} {
		if got := Uptime(d); got != want {
			t.Errorf("%s: got %s, want %s", d, got, want)
		}
	}
}
