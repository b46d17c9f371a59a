package metrics

import (
	"context"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
)

// meterEvery sets the pace of measurements: each heartbeat has news. A replica costs
// some 50 µs of processor time.
const meterEvery = time.Second

// Config names the sources of a Meter. Each may be nil, but Canaries is required with Traffic, and Assignment with
// Observed.
type Config struct {
	Traffic    func() []cluster.Traffic    // the router's counters since it started
	Canaries   func() []cluster.Comparison // the counters of each canary since it started
	Sources    []func() []cluster.Reading  // further metrics, such as the router's
	Spaces     func() []cluster.Space      // the file systems that the node depends on
	Assignment func(cluster.AllocationID) (mesh.Assignment, bool)
	// Observed returns the latest observation of each allocation, to find the replicas to scrape.
	Observed func() map[cluster.AllocationID]cluster.Observation
}

// Meter measures the resource usage of the host and its replicas, and the traffic of its router.
type Meter struct {
	config Config
	gauge  func(pid int) (gauge, error)

	mu      sync.Mutex
	running map[cluster.AllocationID]int // its first process
	newest  *cluster.Usage               // nil when it was taken
	news    []cluster.Reading            // likewise
	own     []cluster.Reading            // apps' own metrics: a part of all news until they are read again

	// For run's goroutine only.
	at       time.Time
	readAt   time.Time // when the last readings were made
	host     hostTimes
	gauges   map[cluster.AllocationID]*measured
	requests map[cluster.AppName]cluster.Traffic
}

// gauge reads the counters of one container, and fails when it has ended.
type gauge interface {
	Read() (engine.Counters, error)
	Details() engine.Details
}

// measured is one replica's gauge with what it said last.
type measured struct {
	gauge
	pid  int
	last engine.Counters
}

// hostTimes hold the times that the kernel counted for all processors since the host began.
type hostTimes struct{ busy, all uint64 }

// New returns a Meter. It starts nothing.
func New(c Config) *Meter {
	return &Meter{
		config: c, gauge: func(pid int) (gauge, error) { return engine.NewGauge(pid) }, running: map[cluster.AllocationID]int{},
		gauges: map[cluster.AllocationID]*measured{}, requests: map[cluster.AppName]cluster.Traffic{},
	}
}

// Track measures the replica whose first process is pid from now on; 0 ends that.
func (m *Meter) Track(id cluster.AllocationID, pid int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if pid == 0 {
		delete(m.running, id)
		return
	}
	m.running[id] = pid
}

// TakeUsage returns the newest measurement once, then nil until there is another.
func (m *Meter) TakeUsage() *cluster.Usage {
	m.mu.Lock()
	defer m.mu.Unlock()
	u := m.newest
	m.newest = nil
	return u
}

// TakeReadings returns the newest readings once, then nil until there are others.
func (m *Meter) TakeReadings() []cluster.Reading {
	m.mu.Lock()
	defer m.mu.Unlock()
	news := m.news
	m.news = nil
	return news
}

// measureNews measures unless the last measurement waits to be taken: the kernel and the
// router count on, so the next one holds what happened since.
func (m *Meter) measureNews(now time.Time) {
	m.mu.Lock()
	waits := m.newest != nil
	m.mu.Unlock()
	if waits {
		return
	}
	u, news := m.measure(now), []cluster.Reading(nil)
	if now.Sub(m.readAt) > cluster.ReadingInterval-meterEvery/2 {
		m.readAt, news = now, m.read()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.newest = u
	if news != nil {
		m.news = append(news, m.own...)
	}
}

// tookMetrics takes what replicas say of themselves.
func (m *Meter) tookMetrics(all []cluster.Reading) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.own = all
}

// Run measures the host and scrapes the metrics of apps until ctx ends.
func (m *Meter) Run(ctx context.Context) error {
	if m.config.Observed != nil {
		var scraping sync.WaitGroup
		defer scraping.Wait()
		scraping.Go(func() { newScraper(m.scrapeTargets, m.tookMetrics).run(ctx) })
	}
	tick := time.NewTicker(meterEvery)
	defer tick.Stop()
	for {
		m.measureNews(time.Now())
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// measure returns what happened since it was called last; nil at the first time.
func (m *Meter) measure(now time.Time) *cluster.Usage {
	first, passed := m.at.IsZero(), now.Sub(m.at)
	m.at = now
	u := &cluster.Usage{For: passed}
	u.CPUPercent, u.MemoryPercent = m.machine()
	u.Replicas = m.replicas(passed)
	if m.config.Traffic != nil {
		u.Traffic, u.Canaries = m.sent(m.config.Traffic()), m.config.Canaries()
	}
	if first {
		return nil
	}
	return u
}

// machine returns how busy the whole host is.
func (m *Meter) machine() (cpu, memory float64) {
	if now, ok := readHostTimes("/proc/stat"); ok {
		if all := now.all - m.host.all; all > 0 {
			cpu = 100 * float64(now.busy-m.host.busy) / float64(all)
		}
		m.host = now
	}
	return cpu, usedMemory("/proc/meminfo")
}

// replicas reads every gauge. A replica that has just come is in the next measurement.
func (m *Meter) replicas(passed time.Duration) (all []cluster.ReplicaUsage) {
	m.mu.Lock()
	running := make(map[cluster.AllocationID]int, len(m.running))
	for id, pid := range m.running {
		running[id] = pid
	}
	m.mu.Unlock()
	for id, g := range m.gauges {
		if running[id] != g.pid {
			delete(m.gauges, id)
		}
	}
	for id, pid := range running {
		g, known := m.gauges[id]
		if !known {
			source, err := m.gauge(pid)
			if err != nil {
				continue // it has just ended
			}
			g = &measured{gauge: source, pid: pid}
		}
		now, err := g.Read()
		if err != nil {
			delete(m.gauges, id)
			continue
		}
		if known {
			all = append(all, cluster.ReplicaUsage{ID: id, CPUMilli: int64(1000 * (now.CPU - g.last.CPU) / passed), MemoryBytes: now.MemoryBytes})
		}
		g.last = now
		m.gauges[id] = g
	}
	return all
}

// sent returns what is new in the router's counts, without apps that had no requests.
func (m *Meter) sent(counts []cluster.Traffic) (all []cluster.Traffic) {
	now := make(map[cluster.AppName]cluster.Traffic, len(counts))
	for _, c := range counts {
		now[c.App] = c
		last := m.requests[c.App]
		if restarted(&c, &last) { // the router forgot the app, and met it again
			last = cluster.Traffic{}
		}
		c.Requests -= last.Requests
		for i := range c.Latencies {
			c.Latencies[i] -= last.Latencies[i]
		}
		if c.Requests > 0 || c.InFlight > 0 || c.Latencies != (cluster.Latencies{}) {
			all = append(all, c)
		}
	}
	m.requests = now
	return all
}

// restarted reports whether counts began anew after last: they never shrink.
func restarted(now, last *cluster.Traffic) bool {
	for i, n := range now.Latencies {
		if n < last.Latencies[i] {
			return true
		}
	}
	return now.Requests < last.Requests
}

// readHostTimes reads the first line of /proc/stat: user, nice, system, idle, iowait …
func readHostTimes(path string) (t hostTimes, ok bool) {
	text, err := os.ReadFile(path)
	if err != nil {
		return t, false
	}
	line, _, _ := strings.Cut(string(text), "\n")
	f := strings.Fields(line)
	if len(f) < 9 || f[0] != "cpu" {
		return t, false
	}
	for i, word := range f[1:9] { // guests' time, which follows, is in the user's already
		n, err := strconv.ParseUint(word, 10, 64)
		if err != nil {
			return t, false
		}
		t.all += n
		if i != 3 && i != 4 { // idle, and idle while a disk is waited for
			t.busy += n
		}
	}
	return t, true
}

// usedMemory is the percentage of the host's memory that programs cannot have.
func usedMemory(path string) float64 {
	free, all := memoryOf(path)
	if all == 0 {
		return 0
	}
	return 100 * (1 - free/all)
}
