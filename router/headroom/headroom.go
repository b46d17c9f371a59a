package headroom

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"paas/wait"
)

const (
	// Garbage may take one part in hostParts of the host's memory, up to maxBytes, if Go's default allows less.
	hostParts, maxBytes = 64, 64 << 20
	// maxPercent bounds the garbage of a heap that grows faster than it is sampled.
	defaultPercent, maxPercent = 100, 500
	// A process is busy after busySeconds in which it allocated busyBytes each, until quietSeconds in which it did not.
	busyBytes, busySeconds, quietSeconds = 1 << 20, 2, 10
	// growthCheck is how often a busy process looks for a sudden growth of its heap, such as the buffers of a backup.
	growthCheck = 100 * time.Millisecond
)

// Run adjusts the collector of the whole process until ctx ends. It does nothing if GOGC is set.
func Run(ctx context.Context, hostBytes int64) {
	if os.Getenv("GOGC") != "" {
		return
	}
	defer debug.SetGCPercent(defaultPercent)
	p, current := newPacer(hostBytes), defaultPercent
	samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}}
	read := func() (allocated, live int64) {
		metrics.Read(samples)
		return int64(samples[0].Value.Uint64()), int64(samples[1].Value.Uint64() + samples[2].Value.Uint64())
	}
	for second := wait.Tick(time.Second); ; {
		var soon <-chan time.Time
		if current > defaultPercent {
			soon = time.After(growthCheck)
		}
		percent, release := current, false
		select {
		case <-ctx.Done():
			return
		case <-soon:
			if _, live := read(); p.busyPercent(live) < current*3/4 {
				percent = p.busyPercent(live)
			}
		case <-second:
			second = wait.Tick(time.Second)
			percent, release = p.next(read())
		}
		if percent != current { // a change stops the world
			current = percent
			debug.SetGCPercent(percent)
		}
		if release {
			debug.FreeOSMemory()
		}
	}
}

type pacer struct {
	garbageBytes int64
	allocated    int64 // at the previous sample
	released     int64 // allocated at the last release
	busy         bool
	contrary     int // consecutive samples that contradict busy
}

func newPacer(hostBytes int64) *pacer {
	return &pacer{garbageBytes: min(hostBytes/hostParts, maxBytes)}
}

// next takes one second's sample of all bytes ever allocated and of those in use. It returns the value for GOGC, and
// whether to return free memory now.
func (p *pacer) next(allocated, live int64) (percent int, release bool) {
	if p.contrary++; (allocated-p.allocated >= busyBytes) == p.busy {
		p.contrary = 0
	}
	p.allocated = allocated
	switch {
	case !p.busy && p.contrary == busySeconds:
		p.busy, p.contrary = true, 0
	case p.busy && p.contrary == quietSeconds:
		p.busy, p.contrary = false, 0
		if release = allocated-p.released > live; release { // so short bursts do not multiply the collections
			p.released = allocated
		}
	}
	if !p.busy {
		return defaultPercent, release
	}
	return p.busyPercent(live), false
}

func (p *pacer) busyPercent(live int64) int {
	return int(min(max(100*p.garbageBytes/max(live, 1), defaultPercent), maxPercent))
}
