package api

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestAMeterReportsBytesRateAndRemainingTimeOnceASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []string
		m := NewMeter(50<<20, func(p Progress) { got = append(got, p.Text) })
		for range 30 {
			time.Sleep(100 * time.Millisecond)
			m.Add(2 << 20)
		}
		m.Expect(2000 << 20)
		want := []string{"20 MiB of 50 MiB, 20 MiB/s, 1s left", "40 MiB of 50 MiB, 20 MiB/s, 1s left", "60 MiB, 20 MiB/s",
			"60 MiB of 2.0 GiB, 20 MiB/s, 1m40s left"}
		if got = append(got, m.String()); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
