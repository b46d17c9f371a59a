package engine

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Details are the counters of a container that only metrics and alerts use. A counter that the kernel lacks is 0.
type Details struct {
	Throttled        time.Duration // time throttled by its CPU limit
	LimitBytes       int64         // memory limit; 0 means none
	ResidentBytes    int64         // as in MemoryGroup.ResidentBytes
	OOMKills         int64         // processes that were killed because its memory ran out
	DiskReadBytes    int64
	DiskWrittenBytes int64
	ReceivedBytes    int64
	SentBytes        int64
}

// unlimited is the value from which a memory limit means none. Without a limit, the kernel reports its maximum number
// of pages.
const unlimited = 1 << 60

// Details returns the current detailed counters.
func (g *Gauge) Details() Details {
	d := Details{ResidentBytes: g.Memory().ResidentBytes()}
	if g.unified {
		d.Throttled = time.Duration(field(contents(g.quota, "cpu.stat"), "throttled_usec")) * time.Microsecond
		d.LimitBytes = number(contents(g.memory, "memory.max"))
		d.OOMKills = field(contents(g.memory, "memory.events"), "oom_kill")
		d.DiskReadBytes, d.DiskWrittenBytes = sumDisks(g.devices, diskUnified(contents(g.io, "io.stat")))
	} else {
		d.Throttled = time.Duration(field(contents(g.quota, "cpu.stat"), "throttled_time"))
		d.LimitBytes = field(contents(g.memory, "memory.stat"), "hierarchical_memory_limit")
		d.OOMKills = field(contents(g.memory, "memory.oom_control"), "oom_kill")
		d.DiskReadBytes, d.DiskWrittenBytes = sumDisks(g.devices,
			diskV1(contents(g.io, "blkio.throttle.io_service_bytes_recursive")))
	}
	if d.LimitBytes >= unlimited {
		d.LimitBytes = 0
	}
	text, err := os.ReadFile(g.network)
	if err == nil {
		d.ReceivedBytes, d.SentBytes = NetworkBytes(text, func(name string) bool { return name != "lo" })
	}
	return d
}

// contents returns the contents of a file, or nil if it is missing.
func contents(dir, name string) []byte {
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		return nil
	}
	return text
}

// NetworkBytes sums the received and sent bytes of the interfaces that counts accepts. text is the contents of
// /proc/PID/net/dev.
func NetworkBytes(text []byte, counts func(name string) bool) (received, sent int64) {
	for line := range bytes.Lines(text) {
		name, rest, ok := bytes.Cut(line, []byte(":"))
		f := bytes.Fields(rest)
		if !ok || len(f) < 9 || !counts(strings.TrimSpace(string(name))) {
			continue
		}
		received, sent = received+number(f[0]), sent+number(f[8])
	}
	return received, sent
}
