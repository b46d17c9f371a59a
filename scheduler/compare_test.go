package scheduler

import (
	"math/rand/v2"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
)

// responses returns the statistics of n responses, with the given failures and latency.
func responses(n, failed uint64, took time.Duration) cluster.ResponseStats {
	a := cluster.ResponseStats{Requests: n, Failed: failed}
	a.Latencies[cluster.LatencyBucket(took)] = n
	return a
}

func TestWorse(t *testing.T) {
	quick := 40 * time.Millisecond
	for _, c := range []struct {
		name       string
		fresh, old cluster.ResponseStats
		code, why  string
	}{
		{"nothing was asked", cluster.ResponseStats{}, cluster.ResponseStats{}, "", ""},
		{"only the old one was asked", cluster.ResponseStats{}, responses(1000, 500, quick), "", ""},
		{"only the new one was asked", responses(1000, 500, quick), cluster.ResponseStats{}, "", ""},
		{"the first request failed", responses(1, 1, quick), responses(9, 0, quick), "", ""},
		{"one of a hundred failed", responses(100, 1, quick), responses(900, 0, quick), "", ""},
		{"all of six failed", responses(6, 6, quick), responses(54, 0, quick), cluster.CodeCanaryErrors,
			"100% of 6 requests failed, compared with 0% for v11"},
		{"a twentieth fails", responses(400, 20, quick), responses(3600, 4, quick), cluster.CodeCanaryErrors,
			"5% of 400 requests failed, compared with 0.11% for v11"},
		{"both fail alike", responses(400, 200, quick), responses(3600, 1790, quick), "", ""},
		{"it fails less", responses(400, 0, quick), responses(3600, 360, quick), "", ""},
		{"no person would notice", responses(10_000_000, 5_500, quick), responses(90_000_000, 45_000, quick), "", ""},
		{"its answers take ten times as long", responses(200, 0, 400*time.Millisecond), responses(1800, 0, quick),
			cluster.CodeCanarySlow, "p95 was 512 ms over 200 requests, compared with 45 ms for v11"},
		{"they are faster", responses(200, 0, quick), responses(1800, 0, 400*time.Millisecond), "", ""},
		{"a few were slow", responses(20, 0, 400*time.Millisecond), responses(1800, 0, quick), "", ""},
		{"three milliseconds are nothing", responses(2000, 0, 4*time.Millisecond), responses(18000, 0, time.Millisecond), "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			if code, why := regression(&c.fresh, &c.old, 11); code != c.code || why != c.why {
				t.Errorf("got %q, %q; want %q, %q", code, why, c.code, c.why)
			}
		})
	}
}

// canaryTraffic draws requests as a canary of some percent of them sees it, and returns after how
// many of them it was called worse; 0 if never.
func canaryTraffic(r *rand.Rand, percent, requests int, fails, failsNew float64, takes, takesNew func() time.Duration) int {
	var fresh, old cluster.ResponseStats
	for i := 1; i <= requests; i++ {
		to, bad, took := &old, fails, takes
		if r.IntN(100) < percent {
			to, bad, took = &fresh, failsNew, takesNew
		}
		to.Requests++
		if r.Float64() < bad {
			to.Failed++
		}
		to.Latencies[cluster.LatencyBucket(took())]++
		if i%20 == 0 { // as often as a leader looks at an app with 20 requests a second
			if code, _ := regression(&fresh, &old, 1); code != "" {
				return i
			}
		}
	}
	return 0
}

// The test simulates 600 canaries of five minutes each, with errors and widely varying latencies.
func TestEqualReleasesPass(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	noisy := func() time.Duration { return time.Duration(20e6 * (1 + r.ExpFloat64()*r.ExpFloat64())) }
	alarms := 0
	for i := range 600 {
		fails := []float64{0, 0.001, 0.02, 0.3}[i%4]
		if canaryTraffic(r, []int{1, 10, 50}[i%3], 6000, fails, fails, noisy, noisy) > 0 {
			alarms++
		}
	}
	if alarms > 0 {
		t.Errorf("%d of 600 equal releases were called worse", alarms)
	}
}

// TestAWorseReleaseIsFoundSoon: with a tenth of 20 requests a second.
func TestAWorseReleaseIsFoundSoon(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	usual := func() time.Duration { return time.Duration(30e6 * (1 + r.ExpFloat64())) }
	slow := func() time.Duration { return 4 * usual() }
	for _, c := range []struct {
		name     string
		fails    float64
		takes    func() time.Duration
		requests int // until it is found, at most
	}{
		{"all requests fail", 1, usual, 200},
		{"half of them fail", 0.5, usual, 400},
		{"a tenth of them fails", 0.1, usual, 2500},
		{"answers take four times as long", 0.001, slow, 1200},
	} {
		t.Run(c.name, func(t *testing.T) {
			sum := 0
			for range 100 {
				found := canaryTraffic(r, 10, 6000, 0.001, c.fails, usual, c.takes)
				if found == 0 || found > c.requests {
					t.Fatalf("found after %d requests, want at most %d", found, c.requests)
				}
				sum += found
			}
			t.Logf("found after %d requests, %v at 20 a second", sum/100, time.Duration(sum/100)*time.Second/20)
		})
	}
}

// TestMoreFailuresAreNotBetter: a release that is worse stays worse if more of its requests fail,
// or fewer of the other one's.
func TestMoreFailuresAreNotBetter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func(name string) cluster.ResponseStats {
			n := rapid.Uint64Range(0, 5000).Draw(t, name)
			return responses(n, rapid.Uint64Range(0, n).Draw(t, name+" failed"), time.Millisecond)
		}
		fresh, old := draw("new"), draw("old")
		code, _ := regression(&fresh, &old, 1)
		if code == "" {
			return
		}
		if back, _ := regression(&old, &fresh, 1); back != "" {
			t.Fatalf("each is worse than the other: %+v %+v", fresh.Failed, old.Failed)
		}
		fresh.Failed = min(fresh.Requests, fresh.Failed+1)
		old.Failed = max(old.Failed, 1) - 1
		if again, _ := regression(&fresh, &old, 1); again != code {
			t.Fatalf("%s, and then %q", code, again)
		}
	})
}
