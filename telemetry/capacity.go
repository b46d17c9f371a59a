package telemetry

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

const (
	// SeriesBytes is the memory that the stores need for each series, including queries and garbage. It is from
	// BenchmarkScaleMetricsStore.
	SeriesBytes = 2500
	// MinMemoryBytes is the least memory with which the stores work.
	MinMemoryBytes = 60 << 20

	capacityHeader = "Series-Capacity"
	// A second out-of-memory kill within oomWindow lowers the memory limit.
	oomWindow = time.Hour
)

// Capacity is the usage and the limit of a metrics store.
type Capacity struct {
	// Series are in memory, and at most Limit fit. Dropped series have new samples, but no room.
	Series, Limit, Dropped int64
}

// SetHeader adds c to the header of a response.
func (c Capacity) SetHeader(h http.Header) {
	h.Set(capacityHeader, fmt.Sprint(c.Series, c.Limit, c.Dropped))
}

// CapacityOf returns the Capacity in the header of a response, and false if there is none.
func CapacityOf(h http.Header) (c Capacity, ok bool) {
	_, err := fmt.Sscan(h.Get(capacityHeader), &c.Series, &c.Limit, &c.Dropped)
	return c, err == nil
}

// Capacity returns the state of the metrics store after the last Write, and false before the first.
func (p *Process) Capacity() (Capacity, bool) {
	if c := p.capacity.Load(); c != nil {
		return *c, true
	}
	return Capacity{}, false
}

// recordCapacity stores c, and logs when the store begins or stops to drop series.
func (p *Process) recordCapacity(c Capacity) {
	old := p.capacity.Swap(&c)
	switch wasFull := old != nil && old.Dropped > 0; {
	case c.Dropped > 0 && !wasFull:
		p.log.Error("the metrics store is full and drops new series; add memory or a remote write drain",
			"series", c.Series, "limit", c.Limit, "dropped", c.Dropped, "help", "paas help metrics store")
	case c.Dropped == 0 && wasFull:
		p.log.Info("the metrics store has room for all series again", "series", c.Series, "limit", c.Limit)
	}
}

// countOOMKills returns the number of processes that the kernel has killed for lack of memory, or 0 if it is unknown.
func countOOMKills() uint64 {
	text, _ := os.ReadFile("/proc/vmstat")
	_, rest, _ := bytes.Cut(text, []byte("\noom_kill "))
	line, _, _ := bytes.Cut(rest, []byte("\n"))
	n, _ := strconv.ParseUint(string(line), 10, 64)
	return n
}

// shrink handles an out-of-memory kill of the process. After a second one, the host evidently cannot spare the memory,
// so it halves the limit. It also sets the write-ahead log aside, whose replay would need the same memory again.
func (p *Process) shrink(now time.Time) {
	repeated := now.Sub(p.lastOOM) < oomWindow
	p.lastOOM = now
	needed := p.memoryBytes
	if c, ok := p.Capacity(); ok {
		needed = min(needed, c.Series*SeriesBytes)
	}
	if !repeated || needed <= MinMemoryBytes {
		return // a small store is not the cause
	}
	p.memoryBytes = max(needed/2, MinMemoryBytes)
	for _, name := range []string{"wal", "wbl", "chunks_head"} {
		aside := filepath.Join(p.cfg.Dir, "metrics", fmt.Sprintf("%s%s-%d", Damaged, name, now.UnixNano()))
		if err := SetAside(filepath.Join(p.cfg.Dir, "metrics", name), aside); err != nil && !os.IsNotExist(err) {
			p.log.Error("cannot set the newest metrics aside", "err", err)
		}
	}
	p.log.Error("the metrics store ran out of memory repeatedly; it restarts with a lower limit and without its newest metrics",
		"limit_bytes", p.memoryBytes, "help", "paas help metrics store")
}
