package writecheck

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/services"
	"paas/services/failover"
)

func TestResultsFollowTheTestWrites(t *testing.T) {
	const hangs, unreachable = -1, -2
	for name, c := range map[string]struct {
		code int
		want Result
	}{
		"commits":        {0, Result{Disk: failover.DiskOK}},
		"full disk":      {services.DiskFull, Result{Disk: failover.DiskFull, Error: "why"}},
		"hung disk":      {services.DiskHung, Result{Disk: failover.DiskHung, Error: "why"}},
		"refuses writes": {1, Result{Disk: failover.DiskOK, Error: "a test write failed: why"}},
		"never ends":     {hangs, Result{Disk: failover.DiskHung, Error: "a test write did not finish"}},
		"unreachable":    {unreachable, Result{}},
	} {
		synctest.Test(t, func(t *testing.T) {
			member := cluster.Allocation{ID: "a-1", App: "db", Type: "postgres", Desired: cluster.DesiredRun,
				Observed: cluster.Observation{State: cluster.AllocationHealthy, ContainerID: "c1"}}
			d := (&cluster.State{}).Draft(1)
			d.PutApp(cluster.App{Name: "db", Service: &cluster.Service{Kind: "postgres", Version: "17"}})
			d.PutAllocation(member)
			st := d.State()
			var results Results
			var mended atomic.Bool
			go results.Watch(t.Context(), func() *cluster.State { return st }, "db", "postgres",
				func(ctx context.Context, _ *cluster.Allocation, _ []string) (int, string, error) {
					switch {
					case mended.Load():
						return 0, "", nil
					case c.code == hangs:
						<-ctx.Done()
						return 0, "", ctx.Err()
					case c.code == unreachable:
						return 0, "", errors.New("no session")
					}
					return c.code, "why", nil
				})
			synctest.Wait()
			if results.Of(&member).Error != "" {
				t.Errorf("%s: one failure is reported", name)
			}
			time.Sleep(time.Minute)
			if results.Of(&member) != c.want {
				t.Errorf("%s: got %+v, want %+v", name, results.Of(&member), c.want)
			}
			mended.Store(true)
			time.Sleep(time.Minute)
			if results.Of(&member).Error != "" {
				t.Errorf("%s: the error stays", name)
			}
		})
	}
}
