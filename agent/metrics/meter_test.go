package metrics

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"paas/agent/engine"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// busyGauge adds half a second of CPU time at each reading, until it ends.
type busyGauge struct {
	read  int
	ended bool
}

func (g *busyGauge) Read() (engine.Counters, error) {
	if g.ended {
		return engine.Counters{}, errors.New("gone")
	}
	g.read++
	return engine.Counters{CPU: time.Duration(g.read) * 500 * time.Millisecond, MemoryBytes: 7 << 20}, nil
}

func (g *busyGauge) Details() engine.Details { return engine.Details{OOMKills: 1} }

func TestMeterMeasuresReplicas(t *testing.T) {
	m, gauges := New(Config{}), map[int]*busyGauge{}
	m.gauge = func(pid int) (gauge, error) {
		if pid == 99 {
			return nil, errors.New("ended before it was looked at")
		}
		gauges[pid] = &busyGauge{}
		return gauges[pid], nil
	}
	at := time.Unix(1000, 0)
	next := func() []cluster.ReplicaUsage {
		t.Helper()
		at = at.Add(time.Second)
		u := m.measure(at)
		if u == nil {
			t.Fatal("no measurement")
		}
		return u.Replicas
	}
	if m.measure(at) != nil {
		t.Error("the first measurement has nothing to compare with")
	}
	m.Track("a-1", 17)
	m.Track("a-9", 99)
	if got := next(); len(got) != 0 {
		t.Errorf("after one reading: %+v", got)
	}
	if got := next(); len(got) != 1 || got[0] != (cluster.ReplicaUsage{ID: "a-1", CPUMilli: 500, MemoryBytes: 7 << 20}) {
		t.Errorf("half a second of a second: %+v", got)
	}
	m.Track("a-1", 18) // it was restarted, so its counters begin at zero
	if got := next(); len(got) != 0 {
		t.Errorf("after a restart: %+v", got)
	}
	if got := next(); len(got) != 1 || got[0].CPUMilli != 500 {
		t.Errorf("after a restart and another reading: %+v", got)
	}
	gauges[18].ended = true
	if got := next(); len(got) != 0 {
		t.Errorf("after its end: %+v", got)
	}
	m.Track("a-1", 0)
	next()
	if len(m.gauges) != 0 {
		t.Errorf("gauges of ended replicas are kept: %v", m.gauges)
	}
}

func TestMeterMeasuresTraffic(t *testing.T) {
	m := New(Config{})
	slow := cluster.Latencies{20: 3}
	steps := []struct {
		counts []cluster.Traffic
		want   []cluster.Traffic
	}{
		{[]cluster.Traffic{{App: "a", Requests: 10}}, []cluster.Traffic{{App: "a", Requests: 10}}},
		{[]cluster.Traffic{{App: "a", Requests: 15, InFlight: 2, Latencies: slow}},
			[]cluster.Traffic{{App: "a", Requests: 5, InFlight: 2, Latencies: slow}}},
		{[]cluster.Traffic{{App: "a", Requests: 15, Latencies: slow}}, nil},
		{[]cluster.Traffic{{App: "a", Requests: 4}}, []cluster.Traffic{{App: "a", Requests: 4}}},
		{[]cluster.Traffic{{App: "a", Requests: 7, Latencies: slow}}, []cluster.Traffic{{App: "a", Requests: 3, Latencies: slow}}},
		// Reset, with more requests than before.
		{[]cluster.Traffic{{App: "a", Requests: 9, Latencies: cluster.Latencies{2: 9}}},
			[]cluster.Traffic{{App: "a", Requests: 9, Latencies: cluster.Latencies{2: 9}}}},
	}
	for i, s := range steps {
		got := m.trafficDelta(s.counts)
		if len(got) != len(s.want) || len(got) == 1 && got[0] != s.want[0] {
			t.Errorf("step %d: %+v, want %+v", i, got, s.want)
		}
	}
}

// TestMeterLosesNothing: heartbeats do not keep the meter's time.
func TestMeterLosesNothing(t *testing.T) {
	m, requests, at := New(Config{}), uint64(0), time.Unix(1000, 0)
	m.config.Canaries = func() []cluster.Comparison { return nil }
	m.config.Traffic = func() []cluster.Traffic { return []cluster.Traffic{{App: "a", Requests: requests}} }
	second := func() {
		m.sample(at)
		at, requests = at.Add(time.Second), requests+10
	}
	second()
	var seen uint64
	var passed time.Duration
	for i := range 30 {
		second()
		if i%3 == 0 {
			continue // a heartbeat is late
		}
		if u := m.TakeUsage(); u != nil {
			seen, passed = seen+u.Traffic[0].Requests, passed+u.For
		}
	}
	if seen < 280 || passed < 28*time.Second {
		t.Errorf("%d of 300 requests in %v of 30 s were told", seen, passed)
	}
}

func TestMeterMeasuresTheHost(t *testing.T) {
	dir := t.TempDir()
	stat, meminfo := filepath.Join(dir, "stat"), filepath.Join(dir, "meminfo")
	for path, text := range map[string]string{
		stat:    "cpu  100 0 50 800 40 0 10 0 90 0\ncpu0 1 2 3\n",
		meminfo: "MemTotal:  1000 kB\nMemFree:   10 kB\nMemAvailable:  250 kB\n",
	} {
		fixture.WriteFile(t, path, text)
	}
	if got, ok := readHostTimes(stat); !ok || got != (hostTimes{busy: 160, all: 1000}) {
		t.Errorf("times = %+v, %v", got, ok)
	}
	if got := usedMemory(meminfo); got != 75 {
		t.Errorf("memory = %v %%, want 75", got)
	}
	if _, ok := readHostTimes(meminfo); ok {
		t.Error("a file of another kind was understood")
	}
}
