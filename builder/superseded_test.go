package builder

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"paas/cluster"
)

func TestSuperseded(t *testing.T) {
	at := func(minute int) time.Time { return time.Unix(int64(minute)*60, 0) }
	build := func(app cluster.AppKey, minute int) period {
		return period{From: at(minute), To: at(minute + 1).Add(-time.Second), App: app}
	}
	for _, tt := range []struct {
		name      string
		step      string           // of the record "old", which was last used in minute 0
		users     []cluster.AppKey // the apps that were building then
		laterApp  cluster.AppKey
		laterStep string
		later     int // builds of laterApp, each with two results of laterStep
		want      bool
	}{
		{"enough later results", "make", []cluster.AppKey{"shop"}, "shop", "make", resultsPerStep, true},
		{"too few later results", "make", []cluster.AppKey{"shop"}, "shop", "make", resultsPerStep - 1, false},
		{"a step that has not run again", "npm ci", []cluster.AppKey{"shop"}, "shop", "make", resultsPerStep, false},
		{"the same step of another app", "make", []cluster.AppKey{"blog"}, "shop", "make", resultsPerStep, false},
		{"two apps were building", "make", []cluster.AppKey{"shop", "blog"}, "shop", "make", resultsPerStep, false},
		{"a record of another program", "make", nil, "shop", "make", resultsPerStep, false},
		{"builds of an earlier version", "make", []cluster.AppKey{""}, "", "make", resultsPerStep, false},
		{"records without a description", "", []cluster.AppKey{"shop"}, "shop", "", resultsPerStep, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			records := map[string]cacheRecord{"old": {used: at(0).Add(time.Second), step: tt.step}}
			var builds []period
			for _, app := range tt.users {
				builds = append(builds, build(app, 0))
			}
			for minute := 1; minute <= tt.later; minute++ {
				builds = append(builds, build(tt.laterApp, minute))
				for stage := range 2 {
					records[fmt.Sprint(minute, "-", stage)] = cacheRecord{used: at(minute).Add(time.Second), step: tt.laterStep}
				}
			}
			var want []string
			if tt.want {
				want = []string{"old"}
			}
			if got := superseded(records, builds); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
