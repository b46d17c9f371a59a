package metrics

import (
	"context"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/wait"
)

// meterEvery is the interval between usage samples, so that each heartbeat has one. A replica costs about 50 µs of CPU
// time.
const meterEvery = time.Second

// Config names the sources of a Meter. Each may be nil, but Canaries is required with Traffic, and Assignment with
// Observed.
type Config struct {
	Traffic    func() []cluster.Traffic    // the router's counters since it started
	Canaries   func() []cluster.Comparison // the counters of each canary since it started
	Sources    []func() []metric.SampleSet // further metrics, such as the router's
	Called     func() []cluster.AppName    // the apps that were used through links since the last call
	Spaces     func() []cluster.Space      // the file systems that the node depends on
	Assignment func(cluster.AllocationID) (mesh.Assignment, bool)
	// Observed returns the latest observation of each allocation, to find the replicas to scrape.
	Observed func() map[cluster.AllocationID]cluster.Observation
}

// Meter measures the resource usage of the host and its replicas, and the traffic of its router.
type Meter struct {
	config Config
	gauge  func(pid int) (gauge, error)

	mu       sync.Mutex
	running  map[cluster.AllocationID]int // main process IDs
	newest   *cluster.Usage               // nil once taken
	readings []metric.SampleSet           // likewise
	scraped  []metric.SampleSet           // the apps' own metrics, added to every sample until the next scrape

	// Used only by Run's goroutine.
	at       time.Time
	readAt   time.Time // when the last readings were made
	host     hostTimes
	gauges   map[cluster.AllocationID]*trackedGauge
	requests map[cluster.AppName]cluster.Traffic
}

// gauge reads the counters of one container, and fails when it has ended.
type gauge interface {
	Read() (engine.Counters, error)
	Details() engine.Details
}

// trackedGauge is a replica's gauge with its previous counters.
type trackedGauge struct {
	gauge
	pid  int
	last engine.Counters
}

// hostTimes are the CPU ticks of all cores since boot.
type hostTimes struct{ busy, all uint64 }

// New returns a Meter. It starts nothing.
func New(c Config) *Meter {
	return &Meter{
		config: c, gauge: func(pid int) (gauge, error) { return engine.NewGauge(pid) }, running: map[cluster.AllocationID]int{},
		gauges: map[cluster.AllocationID]*trackedGauge{}, requests: map[cluster.AppName]cluster.Traffic{},
	}
}

// Track starts measuring the replica whose main process is pid. A pid of 0 stops that.
func (m *Meter) Track(id cluster.AllocationID, pid int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if pid == 0 {
		delete(m.running, id)
		return
	}
	m.running[id] = pid
}

// TakeUsage returns the latest usage sample once, and then nil until there is a new one.
func (m *Meter) TakeUsage() *cluster.Usage {
	m.mu.Lock()
	defer m.mu.Unlock()
	u := m.newest
	m.newest = nil
	return u
}

// TakeSamples returns the newest readings once, then nil until there are others.
func (m *Meter) TakeSamples() []metric.SampleSet {
	m.mu.Lock()
	defer m.mu.Unlock()
	news := m.readings
	m.readings = nil
	return news
}

// sample takes a sample, unless the previous one has not been taken yet. The counters are cumulative, so the next
// sample covers the gap.
func (m *Meter) sample(now time.Time) {
	m.mu.Lock()
	waits := m.newest != nil
	m.mu.Unlock()
	if waits {
		return
	}
	u, news := m.measure(now), []metric.SampleSet(nil)
	if now.Sub(m.readAt) > metric.SampleInterval-meterEvery/2 {
		m.readAt, news = now, m.read()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.newest = u
	if news != nil {
		m.readings = append(news, m.scraped...)
	}
}

// setScraped stores the result of a scrape.
func (m *Meter) setScraped(all []metric.SampleSet) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.scraped = all
}

// Run measures the host and scrapes the metrics of apps until ctx ends.
func (m *Meter) Run(ctx context.Context) error {
	if m.config.Observed != nil {
		var scraping sync.WaitGroup
		defer scraping.Wait()
		scraping.Go(func() { newScraper(m.scrapeTargets, m.setScraped).run(ctx) })
	}
	for {
		m.sample(time.Now())
		if !wait.For(ctx, wait.Tick(meterEvery)) {
			return nil
		}
	}
}

// measure returns the usage since the previous call, or nil on the first call.
func (m *Meter) measure(now time.Time) *cluster.Usage {
	first, passed := m.at.IsZero(), now.Sub(m.at)
	m.at = now
	u := &cluster.Usage{For: passed}
	u.CPUPercent, u.MemoryPercent = m.machine()
	u.Replicas = m.replicas(passed)
	if m.config.Traffic != nil {
		u.Traffic, u.Canaries = m.trafficDelta(m.config.Traffic()), m.config.Canaries()
	}
	if m.config.Called != nil {
		u.Called = m.config.Called()
	}
	if first {
		return nil
	}
	return u
}

// machine returns the host's CPU and memory usage, in percent.
func (m *Meter) machine() (cpu, memory float64) {
	if now, ok := readHostTimes("/proc/stat"); ok {
		if all := now.all - m.host.all; all > 0 {
			cpu = 100 * float64(now.busy-m.host.busy) / float64(all)
		}
		m.host = now
	}
	return cpu, usedMemory("/proc/meminfo")
}

// replicas reads every gauge. A new replica first appears in the next sample.
func (m *Meter) replicas(passed time.Duration) (all []cluster.ReplicaUsage) {
	m.mu.Lock()
	running := make(map[cluster.AllocationID]int, len(m.running))
	maps.Copy(running, m.running)
	m.mu.Unlock()
	for id, g := range m.gauges {
		if running[id] != g.pid {
			delete(m.gauges, id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(running)) { // the leader does less work if the order stays
		pid := running[id]
		g, known := m.gauges[id]
		if !known {
			source, err := m.gauge(pid)
			if err != nil {
				continue // it has just exited
			}
			g = &trackedGauge{gauge: source, pid: pid}
		}
		now, err := g.Read()
		if err != nil {
			delete(m.gauges, id)
			continue
		}
		if known {
			all = append(all, cluster.ReplicaUsage{ID: id, CPUMilli: int64(1000 * (now.CPU - g.last.CPU) / passed),
				MemoryBytes: now.MemoryBytes})
		}
		g.last = now
		m.gauges[id] = g
	}
	return all
}

// trafficDelta returns the increase of the router's counters, omitting apps without requests.
func (m *Meter) trafficDelta(counts []cluster.Traffic) (all []cluster.Traffic) {
	now := make(map[cluster.AppName]cluster.Traffic, len(counts))
	for _, c := range counts {
		now[c.App] = c
		last := m.requests[c.App]
		if restarted(&c, &last) { // the router dropped the app and added it again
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

// restarted reports whether the counters were reset after last. Otherwise they never decrease.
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
	for i, word := range f[1:9] { // guest time, which follows, is included in user time
		n, err := strconv.ParseUint(word, 10, 64)
		if err != nil {
			return t, false
		}
		t.all += n
		if i != 3 && i != 4 { // idle and iowait
			t.busy += n
		}
	}
	return t, true
}

// usedMemory returns the percentage of the host's memory that is not available.
func usedMemory(path string) float64 {
	free, all, err := ReadMemory(path)
	if err != nil || all == 0 {
		return 0
	}
	return 100 * (1 - float64(free)/float64(all))
}
