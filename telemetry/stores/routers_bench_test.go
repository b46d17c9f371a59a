package stores

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/scale"
	"paas/telemetry"
)

// routed returns a reading of a router for an app that has requests.
func routed(node, app int) metric.SampleSet {
	r := metric.SampleSet{Labels: []string{"app", fmt.Sprint("app-", app), "node", fmt.Sprint("host-", node), "zone", "a"}}
	r.Add(metric.RouterActive, 3)
	r.Add(metric.RouterReceived, 1000)
	r.Add(metric.RouterSent, 1000)
	r.Add(metric.RouterRequests+`{code_class="2xx"}`, 100)
	r.Add(metric.RouterRequests+`{code_class="5xx"}`, 0)
	for i := 0; cluster.LatencyBound(i) < time.Minute; i += 2 {
		r.Add(metric.RouterDurations+`_bucket{le="`+strconv.FormatFloat(cluster.LatencyBound(i).Seconds(), 'g', 6,
			64)+`"}`, float64(100*min(i, 8)))
	}
	r.Add(metric.RouterDurations+`_bucket{le="+Inf"}`, 800)
	r.Add(metric.RouterDurations+"_sum", 80)
	r.Add(metric.RouterDurations+"_count", 800)
	return r
}

// BenchmarkHundredRouters stores the metrics of 100 routers with 100 apps each, every five seconds of the cluster's
// time. "%core" is the share of one core that this needs. Run it with GOGC=50 and GOMEMLIMIT=400MiB, like a server's
// process.
func BenchmarkHundredRouters(b *testing.B) {
	s := openFor(b)
	var all []metric.SampleSet
	for i := range 10_000 {
		all = append(all, routed(i/100, i%100))
	}
	var text bytes.Buffer
	at, spent := time.Now().Add(-11*time.Hour), time.Duration(0)
	for b.Loop() {
		at = at.Add(metric.SampleInterval)
		for _, r := range all {
			for i := range r.Values {
				if r.Values[i] > 1 {
					r.Values[i] += float64(rand.IntN(50))
				}
			}
		}
		text.Reset()
		batch := telemetry.Batch{At: at.UnixMilli(), Moments: []telemetry.Moment{{At: at.UnixMilli(), Readings: all}}}
		text.Write(batch.AppendPacked(text.AvailableBuffer()))
		began := scale.CPUTime()
		if err := s.Write(b.Context(), &text); err != nil {
			b.Fatal(err)
		}
		spent += scale.CPUTime() - began
	}
	b.ReportMetric(100*spent.Seconds()/(float64(b.N)*metric.SampleInterval.Seconds()), "%core")
}
