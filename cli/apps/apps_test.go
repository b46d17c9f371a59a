package apps

import (
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestAppStateSaysWhatIsStarting(t *testing.T) {
	for want, a := range map[string]api.AppInfo{
		"healthy":  {Healthy: 3, Wanted: 3},
		"starting": {Healthy: 1, Starting: 2, Wanted: 3},
		"degraded": {Healthy: 1, Starting: 1, Wanted: 3},
		"down":     {Starting: 2, Wanted: 3},
	} {
		a.App = cluster.App{Name: "blog", Current: 1}
		if _, got := AppState(&a); got != want {
			t.Errorf("%d healthy and %d starting of %d: %q, want %q", a.Healthy, a.Starting, a.Wanted, got, want)
		}
	}
}
