package cluster

import "testing"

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
