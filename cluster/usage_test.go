package cluster

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestLatencyBucketBounds(t *testing.T) {
	if last := LatencyBound(latencyBuckets - 1); last < time.Minute {
		t.Errorf("the last bound is %v, want a minute at least", last)
	}
	rapid.Check(t, func(t *rapid.T) {
		d := time.Duration(rapid.Int64Range(0, int64(time.Minute)).Draw(t, "latency"))
		i := LatencyBucket(d)
		if d > LatencyBound(i)+1 || i > 0 && d < LatencyBound(i-1) {
			t.Fatalf("%v is in bucket %d, which ends at %v", d, i, LatencyBound(i))
		}
	})
}

func TestLatencyQuantile(t *testing.T) {
	var l, more Latencies
	if got := l.Quantile(0.95); got != 0 {
		t.Errorf("of nothing: %v", got)
	}
	l[LatencyBucket(10*time.Millisecond)] = 94
	more[LatencyBucket(time.Second)] = 6
	l.Add(&more)
	if got := l.Quantile(0.5); got < 10*time.Millisecond || got > 15*time.Millisecond {
		t.Errorf("median %v, want about 10 ms", got)
	}
	if got := l.Quantile(0.95); got < time.Second || got > 1500*time.Millisecond {
		t.Errorf("p95 %v, want about 1 s", got)
	}
}
