package scheduler

import (
	"math"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
)

var nan = math.NaN()

func TestAdvise(t *testing.T) {
	cpu := cluster.Autoscale{Min: 1, Max: 10, CPUPercent: 70}
	for name, c := range map[string]struct {
		policy  cluster.Autoscale
		current int
		load    Load
		want    int
		partial bool
		why     string
	}{
		"at its target":             {cpu, 4, Load{Serving: 4, CPU: 4 * 70}, 4, false, "CPU 70% for each of 4 replicas, target 70"},
		"one replica":               {cpu, 1, Load{Serving: 1, CPU: 140}, 2, false, "CPU 140% for 1 replica, target 70"},
		"within the tolerance":      {cpu, 4, Load{Serving: 4, CPU: 4 * 76}, 4, false, ""},
		"above it":                  {cpu, 4, Load{Serving: 4, CPU: 4 * 84}, 5, false, "CPU 84%"},
		"below it":                  {cpu, 4, Load{Serving: 4, CPU: 4 * 30}, 2, false, ""},
		"idle":                      {cpu, 4, Load{Serving: 4, CPU: 0}, 1, false, ""},
		"more than the maximum":     {cpu, 9, Load{Serving: 9, CPU: 900}, 10, false, "13 are needed, but the maximum is 10"},
		"replicas that start count": {cpu, 4, Load{Serving: 2, CPU: 2 * 100}, 3, false, ""},
		"no replica serves":         {cpu, 4, Load{}, 4, true, "CPU has no data"},
		"not measured":              {cpu, 4, Load{Serving: 4, CPU: nan}, 4, true, "CPU has no data"},
		"the largest wins": {cluster.Autoscale{Min: 1, Max: 10, CPUPercent: 70, Requests: 50}, 2,
			Load{Serving: 2, CPU: 20, Requests: 400}, 8, false, "200 requests/s for each of 2 replicas, target 50"},
		"one is missing, never down": {cluster.Autoscale{Min: 1, Max: 10, CPUPercent: 70, Requests: 50}, 5,
			Load{Serving: 5, CPU: nan, Requests: 10}, 5, true, ""},
		"one is missing, but up": {cluster.Autoscale{Min: 1, Max: 10, CPUPercent: 70, Requests: 50}, 2,
			Load{Serving: 2, CPU: nan, Requests: 300}, 6, true, ""},
		"busy hosts": {cluster.Autoscale{Min: 1, Max: 10, HostCPUPercent: 50}, 2,
			Load{Serving: 2, HostCPU: 90, CPU: 120}, 4, false, "host CPU 90%, target 50"},
		"hosts that others keep busy": {cluster.Autoscale{Min: 1, Max: 10, HostCPUPercent: 50}, 2,
			Load{Serving: 2, HostCPU: 90, CPU: 2}, 1, false,
			"host CPU 90%, target 50, but the app's own CPU is 1% for each of 2 replicas"},
		"slow answers": {cluster.Autoscale{Min: 1, Max: 10, P95: time.Second}, 2,
			Load{Serving: 2, P95: 9 * time.Second}, 4, false, "p95 9s, target 1s"},
		"slow answers while more start": {cluster.Autoscale{Min: 1, Max: 10, P95: time.Second}, 4,
			Load{Serving: 2, P95: 9 * time.Second}, 4, false, ""},
		"a rollout's memory": {cluster.Autoscale{Min: 1, Max: 10, MemoryPercent: 80}, 2,
			Load{Serving: 4, Memory: 4 * 75}, 2, false, "memory 75% for each of 4 replicas, target 80"},
		"answers of silent routers": {cluster.Autoscale{Min: 1, Max: 10, P95: time.Second}, 4,
			Load{Serving: 4, Requests: nan}, 4, true, "has no data"},
		"quick answers": {cluster.Autoscale{Min: 1, Max: 10, P95: time.Second}, 4,
			Load{Serving: 4, P95: time.Millisecond, InFlight: 9}, 3, false, ""},
		"quick answers to a few": {cluster.Autoscale{Min: 1, Max: 10, P95: time.Second}, 9,
			Load{Serving: 9, P95: time.Millisecond, InFlight: 1.2}, 3, false, ""},
		"answers to nobody": {cluster.Autoscale{Min: 1, Max: 10, P95: time.Second}, 9, Load{Serving: 9}, 1, false, ""},
		"a query": {cluster.Autoscale{Min: 1, Max: 10, Query: "jobs", Target: 0.1}, 1, Load{Query: 0.3},
			3, false, "the query returned 0.3, target 0.1 per replica"},
		"a query that wants none": {cluster.Autoscale{Min: 0, Max: 10, Query: "jobs", Target: 10}, 2, Load{Serving: 2}, 0, false, ""},
		"a query without an answer": {cluster.Autoscale{Min: 0, Max: 10, Query: "jobs", Target: 10}, 4,
			Load{Serving: 4, Query: nan}, 4, true, "the query has no data"},
		"a query beside CPU": {cluster.Autoscale{Min: 1, Max: 10, CPUPercent: 70, Query: "jobs", Target: 10}, 2,
			Load{Serving: 2, CPU: 140, Query: 71}, 8, false, "the query returned 71"},
		"a minimum that has just risen": {cluster.Autoscale{Min: 5, Max: 10, CPUPercent: 70}, 2, Load{Serving: 2, CPU: 70}, 5,
			false, "the minimum is 5"},
	} {
		got := Advise(c.policy, c.current, c.load, time.Unix(0, 0))
		if got.Want != c.want || got.Partial != c.partial || !strings.Contains(got.Why, c.why) {
			t.Errorf("%s: %+v, want %d, partial %v, because of %q", name, got, c.want, c.partial, c.why)
		}
	}
}

func TestSettleWaitsBeforeItScalesDown(t *testing.T) {
	p := cluster.Autoscale{Min: 1, Max: 10, CPUPercent: 70, DownWindow: time.Minute}
	at := func(s int) time.Time { return time.Unix(int64(1000+s), 0) }
	advice := []Advice{{At: at(0), Want: 6}, {At: at(30), Want: 2}, {At: at(59), Want: 3}}
	for _, c := range []struct {
		name    string
		add     Advice
		watched time.Time
		want    int
	}{
		{"more at once", Advice{At: at(60), Want: 9}, at(0), 9},
		{"less only after a window", Advice{At: at(60), Want: 2}, at(-60), 6},
		{"then to the most that was needed in it", Advice{At: at(61), Want: 2}, at(-60), 3},
		{"a new leader has not seen a whole window", Advice{At: at(61), Want: 2}, at(10), 6},
	} {
		if got, why := Settle(p, 6, append(advice[:3:3], c.add), c.watched); got != c.want {
			t.Errorf("%s: %d (%s), want %d", c.name, got, why, c.want)
		}
	}
	if got, _ := Settle(p, 20, []Advice{{At: at(0), Want: 10}}, at(0)); got != 10 {
		t.Errorf("above a new maximum: %d, want 10 at once", got)
	}
	if got, _ := Settle(p, 0, nil, at(0)); got != 1 {
		t.Errorf("below the minimum, nothing measured: %d, want 1", got)
	}
}

// rates runs a policy over a load that changes each second, and returns the number of
// replicas of each second.
func rates(p cluster.Autoscale, start int, load func(second int) float64, seconds int) []int {
	var advice []Advice
	var all []int
	n := start
	for s := range seconds {
		now := time.Unix(int64(s), 0)
		advice = append(advice, Advise(p, n, Load{Serving: max(n, 1), Requests: load(s), CPU: nan}, now))
		n, _ = Settle(p, n, advice, time.Unix(-int64(p.Window()/time.Second), 0))
		all = append(all, n)
	}
	return all
}

func policies() *rapid.Generator[cluster.Autoscale] {
	return rapid.Custom(func(t *rapid.T) cluster.Autoscale {
		least := rapid.IntRange(1, 20).Draw(t, "min")
		return cluster.Autoscale{Min: least, Max: least + rapid.IntRange(0, 100).Draw(t, "more"),
			Requests:   rapid.IntRange(1, 500).Draw(t, "rps"),
			DownWindow: time.Duration(rapid.IntRange(5, 60).Draw(t, "window")) * time.Second}
	})
}

func TestScaleStaysWithinItsLimits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := policies().Draw(t, "policy")
		loads := rapid.SliceOfN(rapid.Float64Range(0, 1e5), 1, 200).Draw(t, "loads")
		for s, n := range rates(p, rapid.IntRange(0, 200).Draw(t, "start"), func(s int) float64 { return loads[s] }, len(loads)) {
			if n < p.Min || n > p.Max {
				t.Fatalf("%d replicas at %d s, limits %d and %d", n, s, p.Min, p.Max)
			}
		}
	})
}

// TestScaleDoesNotFlap: a load that is steady but for a tenth of noise settles.
func TestScaleDoesNotFlap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := policies().Draw(t, "policy")
		steady := rapid.Float64Range(0, 1e4).Draw(t, "load")
		noise := rapid.SliceOfN(rapid.Float64Range(0.9, 1.1), 400, 400).Draw(t, "noise")
		all := rates(p, rapid.IntRange(1, 100).Draw(t, "start"), func(s int) float64 { return steady * noise[s] }, len(noise))
		changes := 0
		for i := 1; i < len(all); i++ {
			if all[i] != all[i-1] {
				changes++
			}
		}
		if changes > 12 {
			t.Fatalf("%d changes in %d s under a steady load: %v", changes, len(all), all)
		}
	})
}

// TestScaleConverges: after a step the number is right within a window, give or take the tolerance.
func TestScaleConverges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := policies().Draw(t, "policy")
		before, after := rapid.Float64Range(0, 1e4).Draw(t, "before"), rapid.Float64Range(0, 1e4).Draw(t, "after")
		all := rates(p, 1, func(s int) float64 {
			if s < 100 {
				return before
			}
			return after
		}, 200)
		ideal := after / float64(p.Requests)
		least, most := p.Clamp(int(math.Floor(ideal/(1+scaleTolerance)))), p.Clamp(int(math.Ceil(ideal/(1-scaleTolerance))))
		if got := all[len(all)-1]; got < least || got > most {
			t.Fatalf("%d replicas for %.0f requests with %d each, want %d to %d", got, after, p.Requests, least, most)
		}
	})
}
