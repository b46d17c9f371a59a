package replica

import (
	"slices"
	"testing"
	"time"
)

func TestTheReportedUseRisesAtOnceAndFallsSlowly(t *testing.T) {
	var u memoryUse
	var reports []int64
	now := time.Now()
	for _, phase := range []struct {
		mib  int64
		time time.Duration
	}{{10, time.Hour}, {200, measureEvery}, {20, peakTime / 2}, {190, time.Hour}, {210, time.Hour}, {20, 2 * peakTime}} {
		for i := range int64(phase.time / measureEvery) {
			now = now.Add(measureEvery)
			reports = append(reports, u.add((phase.mib+i%4)<<20, now)>>20)
		}
	}
	if got := slices.Compact(reports); !slices.Equal(got, []int64{16, 200, 24}) {
		t.Errorf("the reports are %v MiB", got)
	}
}

func TestAShortPeakDoesNotExceedTheRestartThreshold(t *testing.T) {
	var u memoryUse
	now := time.Now()
	for i, bytes := range []int64{9, 11, 11, 11, 9, 11, 11, 11, 11} {
		if now = now.Add(measureEvery); u.exceeds(10, bytes, now) != (i == 8) {
			t.Errorf("measurement %d has the wrong result", i)
		}
	}
}
