package agent

import (
	"context"
	goruntime "runtime"
	"time"

	"paas/agent/engine"
	"paas/agent/metrics"
)

// What of a host is kept for the system, the engine and the agent itself.
const (
	// A tenth of the memory, at least 256 MiB and at most 2 GiB, but never more than
	// a quarter of a very small host.
	reserveMemoryMin = 256 << 20
	reserveMemoryMax = 2 << 30
	// A tenth of a CPU per CPU, at most half a CPU.
	reserveMilliPerCPU = 100
	reserveMilliMax    = 500
)

// Share is how much of its machine a node plans with, as if the machine had no more:
// the rest is for other programs. Zero fields are all of it.
type Share struct {
	MemoryBytes int64
	CPUMilli    int64
}

// capacity is what a host has for allocations.
func (s Share) capacity(memoryBytes int64, cpus int) (bytes, milli int64) {
	milli = int64(cpus) * 1000
	if s.MemoryBytes > 0 {
		memoryBytes = min(s.MemoryBytes, memoryBytes)
	}
	if s.CPUMilli > 0 {
		milli = min(s.CPUMilli, milli)
	}
	keep := min(max(memoryBytes/10, reserveMemoryMin), reserveMemoryMax, memoryBytes/4)
	return memoryBytes - keep, milli - min(milli*reserveMilliPerCPU/1000, reserveMilliMax)
}

// infoTimeout limits a request for information from Docker, so that a hung engine does not delay a session.
const infoTimeout = time.Second

// engineInfo is what the node's engine says of itself and the host. When it does
// not answer, the host is asked: a node is no smaller because its engine is down.
// A node without apps has nothing to offer.
func (a *Agent) engineInfo(ctx context.Context) engine.Info {
	here := engine.Info{Arch: goruntime.GOARCH}
	if !a.config.Apps {
		return here
	}
	// An engine that hangs must not keep the node from its servers, for which it
	// would be down, with everything on it placed elsewhere.
	ctx, cancel := context.WithTimeout(ctx, infoTimeout)
	defer cancel()
	if info, err := a.runtime.Engine.Info(ctx); err == nil {
		return info
	}
	here.CPUs, here.MemoryBytes = goruntime.NumCPU(), hostMemory()
	return here
}

// hostMemory returns the host's memory in bytes, or 0 if it is unknown.
func hostMemory() int64 {
	_, total, _ := metrics.ReadMemory("/proc/meminfo")
	return total
}
