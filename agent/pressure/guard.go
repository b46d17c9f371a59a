package pressure

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster/format"
	"paas/internal/wait"
)

// releaseTime is how long the guard waits for the memory of a victim before it chooses another one.
const releaseTime = 2 * time.Second

// Guard protects a host. It is safe for concurrent use, and a nil Guard watches nothing.
type Guard struct {
	log     *slog.Logger
	proc    string
	groupOf func(engine.Container) (engine.MemoryGroup, bool)
	kill    func(pid int) error

	mu      sync.Mutex
	watches map[*Watch]bool // guarded by mu
}

// New returns a Guard. It starts nothing.
func New(log *slog.Logger) *Guard {
	return &Guard{log: log, proc: "/proc", groupOf: engine.MemoryOf, kill: kill, watches: map[*Watch]bool{}}
}

func kill(pid int) error {
	p, err := os.FindProcess(pid)
	if err != nil {
		return err
	}
	return cmp.Or(p.Kill(), p.Release())
}

// A Watch is a running container that the guard may kill. A nil Watch knows nothing.
type Watch struct {
	guard    *Guard
	group    engine.MemoryGroup
	workload func() Workload
	eviction atomic.Pointer[string]
}

// Watch begins to watch a container, or returns nil if that is impossible. workload is called from another goroutine.
func (g *Guard) Watch(c engine.Container, workload func() Workload) *Watch {
	if g == nil {
		return nil
	}
	group, ok := g.groupOf(c)
	if !ok {
		return nil
	}
	w := &Watch{guard: g, group: group, workload: workload}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.watches[w] = true
	return w
}

// Close ends the watch.
func (w *Watch) Close() {
	if w != nil {
		w.guard.mu.Lock()
		defer w.guard.mu.Unlock()
		delete(w.guard.watches, w)
	}
}

// UsedBytes returns the container's memory without the page cache.
func (w *Watch) UsedBytes() int64 {
	if w == nil {
		return 0
	}
	return w.group.ResidentBytes()
}

// Eviction returns a clause that begins with "was killed" if the guard has killed the container, and "" otherwise.
func (w *Watch) Eviction() string {
	if w == nil {
		return ""
	}
	return *cmp.Or(w.eviction.Load(), new(string))
}

func (g *Guard) list() []*Watch {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Collect(maps.Keys(g.watches))
}

// Run guards the host until ctx ends.
func (g *Guard) Run(ctx context.Context) error {
	var (
		stalls stallMeter
		around []engine.MemoryGroup
		builds *Watch
	)
	for pause := time.Second; g != nil && wait.Sleep(ctx, pause) == nil; {
		all := g.list()
		pause = time.Second
		if len(all) == 0 {
			continue
		}
		if builds == nil {
			around, builds = all[0].group.Ancestors(), &Watch{group: all[0].group.Builds(),
				workload: func() Workload { return Workload{Assignment: mesh.Assignment{LowPriority: true}} }}
		}
		host := readHost(g.proc, around)
		if host.available < host.total/3 {
			g.expose(builds)
		}
		pause = host.safeFor()
		if host.exhausted(stalls.read(g.proc)) {
			g.evict(ctx, append(all, builds))
			stalls = stallMeter{}
		}
	}
	return nil
}

// expose makes processes the first victims of the kernel. Build steps would otherwise inherit the protection of Docker.
func (g *Guard) expose(w *Watch) {
	for _, pid := range w.group.Processes() {
		_ = os.WriteFile(filepath.Join(g.proc, strconv.Itoa(pid), "oom_score_adj"), []byte("1000"), 0) // it may have ended
	}
}

// evict kills the workload with the highest rank, and waits for its memory. Docker is too slow for that by now.
func (g *Guard) evict(ctx context.Context, all []*Watch) {
	victim, used := choose(all)
	if victim == nil {
		_ = wait.Sleep(ctx, 200*time.Millisecond) // measuring all containers is not cheap
		return
	}
	w := victim.workload()
	reason := "was killed because its node ran out of memory; it used " + format.Memory(used&^(1<<20-1))
	if p := w.Assignment.Process; p.Burstable() && !w.OneOff {
		reason += fmt.Sprintf(" and reserves %s", format.Memory(p.ReservedBytes))
	}
	victim.eviction.Store(&reason)
	var denied error
	for limit := time.Now().Add(releaseTime); time.Now().Before(limit); {
		pids := victim.group.Processes()
		for _, pid := range pids {
			if err := g.kill(pid); os.IsPermission(err) {
				denied = err
			}
		}
		if denied != nil || len(pids) == 0 || wait.Sleep(ctx, 20*time.Millisecond) != nil {
			break
		}
	}
	switch {
	case denied != nil:
		victim.eviction.Store(nil)
		g.log.Warn("the node is out of memory, and only root can free it", "err", denied)
		_ = wait.Sleep(ctx, time.Minute)
	case w.Assignment.App == "":
		g.log.Warn("the node is out of memory; killed its builds")
	default:
		g.log.Warn("the node is out of memory; killed a container", "app", w.Assignment.App, "alloc", w.Assignment.ID)
	}
}

// choose returns the next victim with its memory use, or nil.
func choose(all []*Watch) (victim *Watch, usedBytes int64) {
	var highest rank
	for _, w := range all {
		used := w.UsedBytes()
		if r := rankOf(w.workload(), used); r.above(highest) && len(w.group.Processes()) > 0 {
			victim, usedBytes, highest = w, used, r
		}
	}
	return victim, usedBytes
}
