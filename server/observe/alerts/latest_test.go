package alerts

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control/controltest"
)

// failingCluster has a broken metrics store, and until it is repaired, a fault of each kind.
type failingCluster struct {
	fakeMetrics
	query    func(context.Context) error
	repaired atomic.Bool
}

func (c *failingCluster) Metrics(ctx context.Context, _ api.MetricsQuery) ([]api.Series, error) {
	return nil, c.query(ctx)
}

func (c *failingCluster) LatestSamples() []metric.SampleSet {
	good := metric.BoolValue(c.repaired.Load())
	return []metric.SampleSet{
		{Labels: []string{"node", "h1"}, Values: []float64{good, 50 * good, 100},
			Names: []string{metric.NodeUp, `paas_node_filesystem_free_bytes{path="/"}`, `paas_node_filesystem_size_bytes{path="/"}`}},
		{Labels: []string{"app", "db", "volume", "data"}, Values: []float64{good, 1 - good, 1 - good},
			Names: []string{metric.ServiceWritable, metric.VolumeMissing, metric.ArchiveGap}},
		metric.CertificateSamples("example.com", time.Now().AddDate(0, 0, -80), time.Now().AddDate(0, 0, 1+90*int(good))),
	}
}

func TestAlertsFireAndResolveWithoutTheMetricsStore(t *testing.T) {
	for name, query := range map[string]func(context.Context) error{
		"it refuses samples": func(context.Context) error { return nil },
		"it is down":         func(context.Context) error { return errors.New("connection refused") },
		"it hangs":           func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, c := controltest.New(t), &failingCluster{query: query}
				controltest.Run(t, New(p, c, nil).Part().Leading...)
				wantFiring(t, p, 4*time.Minute, "certificate-expiry", "data-backup-gap", "database-unwritable", "disk-full",
					"node-down", "volume-missing")
				c.repaired.Store(true)
				wantFiring(t, p, 4*time.Minute, cluster.AlertNoMetrics)
			})
		})
	}
}

func TestAShortFaultFiresNoAlertWithoutTheMetricsStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, c := controltest.New(t), &failingCluster{query: func(context.Context) error { return nil }}
		controltest.Run(t, New(p, c, nil).Part().Leading...)
		wantFiring(t, p, 2*alertsEvery, "certificate-expiry", "data-backup-gap") // these have no duration
	})
}

type fewInodes struct{ failingCluster }

func (*fewInodes) LatestSamples() []metric.SampleSet {
	return []metric.SampleSet{{Labels: []string{"node", "h1", "path", "/"}, Values: []float64{90, 100, 142, 6000},
		Names: []string{metric.NodeDiskFree, metric.NodeDiskSize, metric.NodeInodesFree, metric.NodeInodes}}}
}

func TestInodesAlertLikeBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, c := controltest.New(t), &fewInodes{failingCluster{query: func(context.Context) error { return nil }}}
		controltest.Run(t, New(p, c, nil).Part().Leading...)
		wantFiring(t, p, 3*time.Minute, "disk-full")
	})
}
