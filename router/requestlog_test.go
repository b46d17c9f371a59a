package router

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster/metric"
)

func TestRequestsBeyondTheLogsRateAreSampledEvenlyAndCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l requestLog
		missing, notices := 0, 0
		send := func(n int, gap time.Duration) (logged int) {
			for range n {
				time.Sleep(gap)
				l.add(&exchange{start: time.Now()}, []byte("GET"), []byte("/"))
			}
			for _, line := range l.take() {
				if left, err := strconv.Atoi(metric.Label(line.Fields, "left_out")); err == nil {
					missing, notices = missing-left, notices+1
				} else {
					logged++
				}
			}
			missing += n - logged
			return logged
		}
		if n := send(1500, 0); n != 1000 {
			t.Errorf("%d lines of a burst, want 1000", n)
		}
		for range 8 {
			if n := send(1000, time.Second/4000); n != 250 {
				t.Errorf("%d lines in 0.25 s, want 250", n)
			}
		}
		if send(1, time.Second); missing != 0 || notices != 3 {
			t.Errorf("%d requests are in no line, and there are %d notices in 3 s", missing, notices)
		}
		send(1500, 0)
		send(1500, 0)
		time.Sleep(time.Second)
		if send(0, 0); missing != 0 {
			t.Errorf("%d requests of the last burst are in no line", missing)
		}
	})
}
