package volumemark

import (
	"path/filepath"
	"testing"
	"time"

	"paas/cluster"
)

func TestTouchRemembersTheLatestPeriodWithoutAnAgent(t *testing.T) {
	dir, start := filepath.Join(t.TempDir(), "_data"), int64(1e9)
	first, second := cluster.UnseenPeriod{From: start + 200, To: start + 900}, cluster.UnseenPeriod{From: start + 999, To: start + 2000}
	for _, step := range []struct {
		second int64
		want   cluster.UnseenPeriod
	}{{second: 0}, {second: 100}, {second: 200}, {900, first}, {901, first}, {999, first}, {2000, second}} {
		if got := Touch(dir, time.Unix(start+step.second, 0)); got != step.want {
			t.Errorf("after %d s, the period is %v, want %v", step.second, got, step.want)
		}
	}
}

func TestAStepOfTheClockIsNoPeriod(t *testing.T) {
	dir, start := filepath.Join(t.TempDir(), "_data"), time.Unix(1e9, 0)
	Touch(dir, start)
	Redate(dir, time.Hour)
	if got := Touch(dir, start.Add(time.Hour+time.Minute)); got != (cluster.UnseenPeriod{}) {
		t.Errorf("the period is %v", got)
	}
}
