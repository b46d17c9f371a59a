package router

import (
	"cmp"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster/logline"
	"paas/cluster/metric"
)

// logRequests adds n requests with a status, gap apart. It returns the lines, the requests that they stand for, and those
// that the notices count.
func logRequests(l *requestLog, n int, gap time.Duration, status func(i int) int) (lines, weights map[string]int, left int) {
	lines, weights = map[string]int{}, map[string]int{}
	for i := range n {
		time.Sleep(gap)
		l.add(&exchange{start: time.Now(), status: status(i)}, []byte("GET"), []byte("/"))
	}
	time.Sleep(time.Second)
	for _, line := range l.take() {
		if n, err := strconv.Atoi(metric.Label(line.Fields, "left_out")); err == nil {
			left += n
			continue
		}
		weight, _ := strconv.Atoi(cmp.Or(metric.Label(line.Fields, logline.SampleRateField), "1"))
		status := metric.Label(line.Fields, "status")
		lines[status], weights[status] = lines[status]+1, weights[status]+weight
	}
	return lines, weights, left
}

func TestTheLogOfABusyAppIsASampleThatAddsUp(t *testing.T) {
	for _, c := range []struct{ perSecond, requests, lines int }{
		{1e9, 1000, 1000}, {999, 20_000, 20_000}, {2000, 100_000, 25_750}, {5000, 500_000, 20_960}, {20_000, 1_000_000, 10_990},
	} {
		synctest.Test(t, func(t *testing.T) {
			lines, weights, left := logRequests(&requestLog{}, c.requests, time.Second/time.Duration(c.perSecond), func(int) int { return 200 })
			near := func(got, want int) bool { return got > want*9/10 && got < want*11/10 } // 10 standard deviations
			if !near(lines["200"], c.lines) || !near(weights["200"], c.requests) || lines["200"]+left != c.requests ||
				c.lines == c.requests && left > 0 {
				t.Errorf("%+v: %v lines stand for %v requests, and %d are left out", c, lines, weights, left)
			}
		})
	}
}

func TestRareErrorsOfABusyAppAreAllLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l requestLog
		lines, weights, _ := logRequests(&l, 50_000, time.Second/10_000, func(i int) int { return map[bool]int{true: 500, false: 200}[i%100 == 0] })
		if lines["500"] != 500 || weights["500"] != 500 {
			t.Errorf("%v lines stand for %v requests, want 500 errors", lines, weights)
		}
		if lines, _, left := logRequests(&l, 100, time.Millisecond, func(int) int { return 200 }); lines["200"] != 100 || left != 0 {
			t.Errorf("after a pause, %v requests are logged and %d left out", lines, left)
		}
	})
}
