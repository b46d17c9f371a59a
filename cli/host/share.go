//go:build linux

package host

import (
	"context"
	"math"
	"path/filepath"
	"strconv"
	"strings"

	"paas/agent"
	"paas/agent/metrics"
	"paas/builder"
	"paas/builder/cgroup"
	"paas/cli/command"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/setting"
)

// No replica fits into a smaller share.
const (
	minHostMemory = 128 << 20
	minHostCPUs   = 0.1
)

// hostShare parses shareFlags.
func hostShare(in *command.Invocation) (agent.Share, error) {
	var s agent.Share
	if text := in.String("host-memory"); text != "" {
		n, ok := cluster.ParseBytes(text)
		if !ok || n < minHostMemory {
			return s, cluster.Invalid("host-memory", "--host-memory %s is not a valid size of at least %s",
				format.OneLine(text), format.Bytes(minHostMemory)).WithHint("use a value such as 2G or 512M")
		}
		s.MemoryBytes = n
	}
	if text := in.String("host-cpus"); text != "" {
		n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
		if err != nil || !(n >= minHostCPUs && n < math.MaxInt32) { // also rejects NaN
			return s, cluster.Invalid("host-cpus", "--host-cpus %s is not a valid number of at least %g",
				format.OneLine(text), minHostCPUs).WithHint("use a value such as 2 or 1.5")
		}
		s.CPUMilli = int64(math.Round(n * 1000))
	}
	return s, nil
}

// checkedShare parses shareFlags and rejects a share that exceeds the Docker host. If Docker does not respond the share
// is accepted, because the agent caps it anyway.
func checkedShare(ctx context.Context, in *command.Invocation) (agent.Share, error) {
	s, err := hostShare(in)
	if err != nil || s == (agent.Share{}) {
		return s, err
	}
	f := askEngine(ctx)
	return s, checkShare(s, f.Memory, f.CPUs)
}

// checkShare rejects a share that exceeds memory (in bytes) or cpus. A limit of 0 is unknown.
func checkShare(s agent.Share, memory int64, cpus int) error {
	if memory > 0 && s.MemoryBytes > memory {
		return cluster.Invalid("host-memory", "--host-memory %s is more than this host has", format.Bytes(s.MemoryBytes)).
			Because("it has %s", format.Bytes(memory)).
			WithHint("use a lower value, or omit the flag and PAAS_HOST_MEMORY to use all memory")
	}
	if cpus > 0 && s.CPUMilli > int64(cpus)*1000 {
		return cluster.Invalid("host-cpus", "--host-cpus %g is more than this host has", float64(s.CPUMilli)/1000).
			Because("it has %d", cpus).WithHint("use a lower value, or omit the flag and PAAS_HOST_CPUS to use all CPUs")
	}
	return nil
}

// shareOfBuilds returns the default limits of all build steps together on a machine with share s. Zero fields select
// the builder's own defaults.
func shareOfBuilds(s agent.Share) (l builder.Limits) {
	if s.MemoryBytes > 0 {
		l.MemoryBytes = max(cgroup.DefaultMemory(s.MemoryBytes), setting.MinBuildMemory)
	}
	l.CPUMilli = s.CPUMilli * 3 / 4
	return l
}

// MemoryFacts holds the kernel's memory statistics.
type MemoryFacts struct {
	AvailableBytes int64 // can be had without swapping
	TotalBytes     int64
	Err            error // why that is not known
}

// ReadMemory reads proc/meminfo below root, which is "/" but for tests.
func ReadMemory(root string) MemoryFacts {
	available, total, err := metrics.ReadMemory(filepath.Join(root, "proc/meminfo"))
	return MemoryFacts{AvailableBytes: available, TotalBytes: total, Err: err}
}
