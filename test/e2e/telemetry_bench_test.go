//go:build e2e && bench

package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"paas/cluster/metric"
	"paas/internal/testutil/fixture"
	"paas/telemetry"
)

const (
	// batchSpan is the time that one batch of a leader covers.
	batchSpan = 2 * time.Second
	// storesMemory is the limit that a server with 4 GB gives the process.
	storesMemory = 400 << 20
)

// TestBenchTelemetry feeds the telemetry process the metrics of 100 hosts with 20 replicas each, multiplied from a real
// host's. Simulated hours pass as fast as possible. Longer runs finish more blocks, which needs the most memory.
func TestBenchTelemetry(t *testing.T) {
	h := newHost(t)
	dir := h.repo("static")
	h.must(dir, "apps", "create", "site")
	h.push(dir)
	for range 20 {
		h.get("https://site.localhost/")
	}
	h.awaitMetric("the router's requests", `sum(paas_router_requests_total{code_class="2xx"})`, 20)
	one := sourcesOf(h.metrics())
	for _, c := range []struct {
		simulatedCluster
		span time.Duration
	}{{simulatedCluster{nodes: 100, replicas: 20, routers: 3, apps: 100},
		2 * time.Hour}, {simulatedCluster{nodes: 100, replicas: 20, routers: 100, apps: 100}, 50 * time.Minute}} {
		t.Run(fmt.Sprintf("%d routers", c.routers), func(t *testing.T) { c.feed(t, h.bin, c.populate(one, "site"), c.span) })
	}
}

// metrics returns the host's Prometheus exposition.
func (h *host) metrics() string {
	h.t.Helper()
	client, token := h.operator("read")
	req, err := http.NewRequest(http.MethodGet, "https://"+h.listen+"/metrics", nil)
	if err != nil {
		h.t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+token)
	res, err := client.Do(req)
	if err != nil {
		h.t.Fatal(err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != http.StatusOK {
		h.t.Fatalf("%d %.300s, %v", res.StatusCode, text, err)
	}
	return string(text)
}

// feed sends the samples of all sources over span to a new process, and prints the cost.
func (f simulatedCluster) feed(t *testing.T, bin string, all []*metricSource, span time.Duration) {
	dir := t.TempDir()
	p := startStores(t, bin, dir)
	series := 0
	for _, s := range all {
		series += len(s.Names)
	}
	t.Logf("%d hosts with %d replicas each, %d routers, %d apps: %d series of %d sources every %v", f.nodes, f.replicas,
		f.routers, f.apps, series, len(all), metric.SampleInterval)
	start, began, cpu := time.Now().Add(-span).Truncate(time.Second), time.Now(), cpuOf(t, p.PID())
	for at := batchSpan; at <= span; at += batchSpan {
		b := telemetry.Batch{After: start.Add(at - batchSpan).UnixMilli(), At: start.Add(at).UnixMilli()}
		for s := at - batchSpan + time.Second; s <= at; s += time.Second {
			b.Moments = append(b.Moments, telemetry.Moment{At: start.Add(s).UnixMilli(), Readings: readAt(all, s)})
		}
		var text bytes.Buffer
		if err := b.Encode(&text); err != nil {
			t.Fatal(err)
		}
		if err := p.Write(t.Context(), &text); err != nil {
			t.Fatal(err)
		}
		if at%(10*time.Minute) == 0 {
			m := memoryOf(t, p.PID())
			t.Logf("after %7v, %.0f times as quick: resident %d MB (%d MB at most), private %d MB, processor %.1f %% of a core, disk %d MB, %d MB a day in finished blocks",
				at, at.Seconds()/time.Since(began).Seconds(),
				m["VmRSS"]>>20, m["VmHWM"]>>20, m["RssAnon"]>>20, 100*(cpuOf(t, p.PID())-cpu).Seconds()/at.Seconds(),
				diskUse(dir)>>20, dailyUse(t, dir)>>20)
		}
	}
}

// readAt returns the samples of one second. Each source reports in one second of every five.
func readAt(all []*metricSource, at time.Duration) (out []metric.SampleSet) {
	const every = int(metric.SampleInterval / time.Second)
	for i := int(at/time.Second) % every; i < len(all); i += every {
		all[i].move()
		out = append(out, all[i].SampleSet)
	}
	return out
}

// startStores runs the process until the test ends.
func startStores(t *testing.T, bin, dir string) *telemetry.Process {
	t.Helper()
	p, err := telemetry.New(telemetry.Config{Command: []string{bin, "telemetry-stores", "--memory",
		strconv.Itoa(storesMemory)}, Dir: dir, MemoryBytes: storesMemory,
		Logger: slog.New(slog.NewTextHandler(t.Output(), nil))})
	if err != nil {
		t.Fatal(err)
	}
	fixture.Start(t, p.Run)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(time.Minute); ; <-tick.C {
		if _, err := p.Newest(t.Context()); err == nil {
			return p
		} else if time.Now().After(end) {
			t.Fatal(err)
		}
	}
}

// memoryOf returns the sizes in /proc/PID/status by name, in bytes.
func memoryOf(t *testing.T, pid int) map[string]int64 {
	t.Helper()
	text := fixture.ReadFile(t, fmt.Sprintf("/proc/%d/status", pid))
	all := map[string]int64{}
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) == 3 && f[2] == "kB" {
			n, _ := strconv.ParseInt(f[1], 10, 64) // the kernel writes numbers only
			all[strings.TrimSuffix(f[0], ":")] = n << 10
		}
	}
	return all
}

// diskUse sums the sizes of the files below dir. Files may be deleted meanwhile.
func diskUse(dir string) (all int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			if info, err := e.Info(); err == nil {
				all += info.Size()
			}
		}
		return nil
	})
	return all
}

// dailyUse returns the disk space that finished blocks of metrics take for a day; 0 if there is none yet.
func dailyUse(t *testing.T, dir string) int64 {
	t.Helper()
	blocks, err := filepath.Glob(filepath.Join(dir, "metrics", "01*"))
	if err != nil {
		t.Fatal(err)
	}
	var bytes, covered int64
	for _, b := range blocks {
		var meta struct{ MinTime, MaxTime int64 }
		text, err := os.ReadFile(filepath.Join(b, "meta.json"))
		if err == nil && json.Unmarshal(text, &meta) == nil { // else it is being written or deleted
			bytes, covered = bytes+diskUse(b), covered+meta.MaxTime-meta.MinTime
		}
	}
	if covered == 0 {
		return 0
	}
	return bytes * (24 * time.Hour).Milliseconds() / covered
}
