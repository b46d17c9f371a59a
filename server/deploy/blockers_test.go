package deploy

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
)

func TestABlockerIsNamedOnceAMinuteUntilTheCommandStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		find := BlockersFunc(func(context.Context, cluster.AppName) map[string]string {
			found := map[string]string{"db/1": "first after " + time.Since(began).String()}
			if time.Since(began) >= 20*time.Second {
				found["db/2"] = "second"
			}
			return found
		})
		var log strings.Builder
		stop := find.report(t.Context(), "shop", &log)
		time.Sleep(67 * time.Second)
		stop()
		time.Sleep(time.Hour)
		if want := "paas: first after 5s\npaas: second\npaas: first after 1m5s\n"; log.String() != want {
			t.Errorf("the log is %q, want %q", log.String(), want)
		}
	})
}
