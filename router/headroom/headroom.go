package headroom

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"paas/internal/wait"
)

const (
	// Garbage may take one part in hostParts of the host's memory, up to maxBytes, if Go's default allows less.
	hostParts, maxBytes = 64, 64 << 20
	// Without visitors, garbage may take twice the bytes that a collection has to scan, but at least minBytes.
	minBytes = 12 << 20
	// maxPercent bounds the garbage of a heap that grows suddenly.
	minPercent, defaultPercent, maxPercent = 25, 100, 500
	// A process is busy after busySeconds in which it allocated busyBytes each, until quietSeconds in which it did not.
	busyBytes, busySeconds, quietSeconds = 1 << 20, 2, 10
	// A process has visitors for quietSeconds after a second with visitorRequests. Probes and an open dashboard send fewer.
	visitorRequests = 5
)

// Run adjusts the collector of the whole process until ctx ends. requests returns how many the router has received so far.
// Run does nothing if GOGC is set.
func Run(ctx context.Context, hostBytes int64, requests func() uint64) {
	if os.Getenv("GOGC") != "" {
		return
	}
	defer debug.SetGCPercent(defaultPercent)
	p, h := newPacer(hostBytes), readHeap()
	for second, collected := wait.Tick(time.Second), nextCollection(); ; {
		release := false
		select {
		case <-ctx.Done():
			return
		case <-collected:
			collected, h = nextCollection(), readHeap()
		case <-second:
			second, release = wait.Tick(time.Second), p.sample(readHeap(), requests())
		}
		if percent, current := p.percent(h), currentPercent(); percent < current*9/10 || percent > current*11/10 { // a change stops the world
			debug.SetGCPercent(percent)
		}
		if release {
			debug.FreeOSMemory()
		}
	}
}

// nextCollection returns a channel that is closed after the next collection.
func nextCollection() <-chan struct{} {
	done := make(chan struct{})
	runtime.AddCleanup(new(*byte), func(c chan struct{}) { close(c) }, done)
	return done
}

// currentPercent returns the value of GOGC, which package quiet also sets while the process starts.
func currentPercent() int {
	s := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(s)
	return int(s[0].Value.Uint64())
}

// heap has the runtime's figures in bytes.
type heap struct {
	allocated int64 // since the process began
	live      int64
	scannable int64 // includes garbage, except right after a collection
}

func readHeap() heap {
	s := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"},
		{Name: "/gc/scan/stack:bytes"}}
	metrics.Read(s)
	value := func(i int) int64 { return int64(s[i].Value.Uint64()) }
	return heap{allocated: value(0), live: value(1) + value(3), scannable: value(2) + value(3)}
}

type pacer struct {
	garbageBytes int64
	allocated    int64  // at the previous sample
	requests     uint64 // likewise
	released     int64  // allocated at the last release
	busy         bool
	contrary     int // consecutive samples that contradict busy
	visited      int // the seconds for which the process still counts as having visitors
}

func newPacer(hostBytes int64) *pacer {
	return &pacer{garbageBytes: min(hostBytes/hostParts, maxBytes)}
}

// sample is called once a second. It reports whether to return free memory now.
func (p *pacer) sample(h heap, requests uint64) (release bool) {
	p.visited = max(0, p.visited-1)
	if requests-p.requests >= visitorRequests {
		p.visited = quietSeconds
	}
	p.contrary++
	if (h.allocated-p.allocated >= busyBytes) == p.busy {
		p.contrary = 0
	}
	p.allocated, p.requests = h.allocated, requests
	switch {
	case !p.busy && p.contrary == busySeconds:
		p.busy, p.contrary = true, 0
	case p.busy && p.contrary == quietSeconds:
		p.busy, p.contrary = false, 0
		if release = h.allocated-p.released > h.live; release { // so short bursts do not multiply the collections
			p.released = h.allocated
		}
	}
	return release
}

// percent returns the value for GOGC, given the heap after the last collection.
func (p *pacer) percent(h heap) int {
	live := max(h.live, 1)
	garbage := live
	if p.busy {
		garbage = max(garbage, p.garbageBytes)
	}
	if p.visited == 0 {
		garbage = min(garbage, max(2*h.scannable, minBytes))
	}
	return int(min(max(100*garbage/live, minPercent), maxPercent))
}
