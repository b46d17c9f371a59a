package plain

import (
	"testing"
	"time"
)

func TestDuration(t *testing.T) {
	for d, want := range map[time.Duration]string{20 * time.Second: "20s", 20 * time.Minute: "20m", 10 * time.Hour: "10h",
		time.Hour + 30*time.Minute: "1h30m", 100 * time.Second: "1m40s", time.Second: "1s", 1500 * time.Millisecond: "1.5s"} {
		if got := Duration(d); got != want {
			t.Errorf("%v is %q, want %q", d, got, want)
		}
	}
}

func TestParseAmounts(t *testing.T) {
	for text, want := range map[string]int64{"256M": 256 << 20, "256MiB": 256 << 20, "1G": 1 << 30, "1.5g": 3 << 29,
		"64mb": 64 << 20, "1024K": 1 << 20} {
		if got, ok := ParseBytes(text); !ok || got != want {
			t.Errorf("%s: %d %v, want %d", text, got, ok, want)
		}
	}
	for _, text := range []string{"", "M", "12", "-1M", "1X", "1MM", "NaNM", "infG", "1e400M"} {
		if got, ok := ParseBytes(text); ok {
			t.Errorf("%q is %d", text, got)
		}
	}
}
