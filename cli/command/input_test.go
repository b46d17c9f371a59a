package command

import (
	"testing"
	"time"

	"paas/cli/display"
)

func TestParseDays(t *testing.T) {
	for s, want := range map[string]time.Duration{"90d": 90 * 24 * time.Hour, "36h": 36 * time.Hour,
		"1d12h": 36 * time.Hour, "2160h0m0s": 2160 * time.Hour} {
		if got, err := ParseDays(s); got != want || err != nil {
			t.Errorf("%s: %v, %v, want %v", s, got, err, want)
		}
	}
	for _, bad := range []string{"", "d", "0d", "-1d", "-3h", "99999999999d", "1d-3h", "90", "1w", "0", "1d\x00"} {
		if got, err := ParseDays(bad); display.ExitCode(err) != display.ExitUsage {
			t.Errorf("%q: %v, %v", bad, got, err)
		}
	}
}
