package pressure

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"paas/agent/engine"
)

// hostMemory is the state of the host, or of a cgroup around all containers if that has less room.
type hostMemory struct {
	available, total int64
	// elastic is set if the kernel may find more than is available, in swap or in the cache of ZFS.
	elastic bool
}

// reserve returns the available memory below which a workload is killed.
func (h hostMemory) reserve() int64 { return min(h.total/20, 256<<20) }

// exhausted reports whether a workload must go. stalled is the recent share of time in which all tasks waited for memory.
// The code of running programs counts as available, so a host can stall above its reserve.
func (h hostMemory) exhausted(stalled float64) bool {
	return h.available < h.reserve() && !h.elastic || h.available < 2*h.reserve() && stalled > 0.4
}

// safeFor returns the time in which programs that allocate 2 GiB per second reach the reserve, from 50 ms to 1 s.
func (h hostMemory) safeFor() time.Duration {
	return min(max(time.Duration((h.available-h.reserve())>>21)*time.Millisecond, 50*time.Millisecond), time.Second)
}

func readHost(proc string, around []engine.MemoryGroup) hostMemory {
	info := readText(proc, "meminfo")
	h := hostMemory{available: numberAfter(info, "MemAvailable:") << 10, total: numberAfter(info, "MemTotal:") << 10}
	_, noZFS := os.Stat(filepath.Join(proc, "spl/kstat/zfs"))
	h.elastic = noZFS == nil || numberAfter(info, "SwapFree:")<<10 > h.reserve()
	for _, g := range around {
		if available, limit := g.Room(); limit > 0 && available < h.available {
			h.available, h.total = available, min(limit, h.total)
		}
	}
	return h
}

// stallWindow is the period over which stalls are averaged.
const stallWindow = 2 * time.Second

// stallMeter follows the kernel's pressure stall information. Without that, it reports no stalls.
type stallMeter struct {
	at    time.Time
	total time.Duration
	share float64
}

// read returns the stalled share of the latest complete window.
func (m *stallMeter) read(proc string) float64 {
	if passed := time.Since(m.at); passed >= stallWindow {
		_, full, _ := strings.Cut(readText(proc, "pressure/memory"), "full")
		total := time.Duration(numberAfter(full, "total=")) * time.Microsecond
		*m = stallMeter{at: time.Now(), total: total, share: float64(total-m.total) / float64(passed)}
	}
	return m.share
}

func readText(dir, name string) string {
	text, _ := os.ReadFile(filepath.Join(dir, name)) // a kernel that lacks it reports zeros
	return string(text)
}

func numberAfter(text, label string) (n int64) {
	_, rest, _ := strings.Cut(text, label)
	_, _ = fmt.Sscan(rest, &n) // a missing number is 0
	return n
}
