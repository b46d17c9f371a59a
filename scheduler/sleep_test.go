package scheduler

import (
	"testing"
	"time"

	"paas/cluster"
)

func TestRest(t *testing.T) {
	now := time.Unix(1000, 0)
	quiet, busy := RequestActivity{Last: now.Add(-time.Minute)}, RequestActivity{Last: now.Add(-59 * time.Second)}
	for name, c := range map[string]struct {
		least, current int
		calls          RequestActivity
		want           int
		decides        bool
	}{
		"asleep, quiet":                    {0, 0, quiet, 0, true},
		"asleep, an answer is not old":     {0, 0, busy, 0, true},
		"asleep, a request waits":          {0, 0, RequestActivity{Waiting: true}, 1, true},
		"awake, quiet for the time":        {0, 3, quiet, 0, true},
		"awake, quiet for less":            {0, 3, busy, 3, false},
		"starting while a request waits":   {0, 1, RequestActivity{Waiting: true}, 1, false},
		"one at least, quiet":              {1, 1, quiet, 1, false},
		"one at least, scaled to 0 before": {1, 0, quiet, 0, false},
	} {
		want, why, decides := DecideSleep(cluster.Autoscale{Min: c.least, Max: 9, CPUPercent: 70, Idle: time.Minute},
			c.current, c.calls, now)
		if want != c.want || decides != c.decides || decides == (why == "") {
			t.Errorf("%s: %d, %v because of %q; want %d, %v", name, want, decides, why, c.want, c.decides)
		}
	}
}
