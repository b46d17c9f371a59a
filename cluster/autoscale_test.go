package cluster

import (
	"strings"
	"testing"
	"time"
)

func TestScheduleSetsTheMinimum(t *testing.T) {
	a := Autoscale{Min: 2, Max: 20, CPUPercent: 70, Schedule: []string{"0 8 * * mon-fri=10", "0 18 * * *=3", "0 18 * * sat=4"}}
	for at, want := range map[string]int{"2026-12-18 07:59": 3, "2026-12-18 08:00": 10, "2026-12-18 18:00": 3,
		"2026-12-19 12:00": 3, "2026-12-19 18:30": 4,
		"2026-12-20 18:00": 3, "2026-12-21 08:01": 10} {
		now, err := time.Parse("2006-01-02 15:04", at)
		if err != nil {
			t.Fatal(err)
		}
		if got := a.At(now).Min; got != want {
			t.Errorf("at %s: %d, want %d", at, got, want)
		}
	}
	if got := (Autoscale{Min: 2}).At(time.Unix(0, 0)).Min; got != 2 {
		t.Errorf("without a schedule: %d, want 2", got)
	}
}

func TestValidateScaleToZero(t *testing.T) {
	for name, c := range map[string]struct {
		of     ProcessType
		policy Autoscale
		ok     bool
	}{
		"web that sleeps": {"web", Autoscale{Max: 2, CPUPercent: 70, Idle: time.Minute}, true},
		"web that sleeps at night": {"web", Autoscale{Min: 1, Max: 2, CPUPercent: 70, Idle: time.Minute,
			Schedule: []string{"0 8 * * *=1", "0 22 * * *=0"}}, true},
		"the same without --idle": {"web", Autoscale{Min: 1, Max: 2, CPUPercent: 70,
			Schedule: []string{"0 8 * * *=1", "0 22 * * *=0"}}, false},
		"web without --idle":            {"web", Autoscale{Max: 2, CPUPercent: 70}, false},
		"web with a moment of idleness": {"web", Autoscale{Max: 2, CPUPercent: 70, Idle: time.Second}, false},
		"a worker by its queue":         {"worker", Autoscale{Max: 2, Query: "jobs", Target: 9}, true},
		"a worker by its CPU":           {"worker", Autoscale{Max: 2, CPUPercent: 70}, false},
		"a worker that waits":           {"worker", Autoscale{Max: 2, Query: "jobs", Target: 9, Idle: time.Minute}, false},
		"a schedule above the most":     {"web", Autoscale{Min: 1, Max: 2, CPUPercent: 70, Schedule: []string{"0 8 * * *=3"}}, false},
		"a query without a target":      {"web", Autoscale{Min: 1, Max: 2, Query: "jobs"}, false},
		"a target without a query":      {"web", Autoscale{Min: 1, Max: 2, CPUPercent: 70, Target: 3}, false},
	} {
		if err := c.policy.ValidateFor(c.of); (err == nil) != c.ok {
			t.Errorf("%s: %v, want it taken: %v", name, err, c.ok)
		}
	}
}

func TestScheduleErrors(t *testing.T) {
	for line, want := range map[string]string{
		"0 0 31 2 *=1": "never matches",
		"60 8 * * *=1": `"60" is not a valid minute`,
		"0 8 * * *":    "CRON=MIN",
	} {
		if _, _, err := parseScheduled(line); KindOf(err) != KindInvalid || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want KindInvalid with %q", line, err, want)
		}
	}
}
