package cgroup

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"paas/internal/wait"
)

// The kernel kills nothing while it can still evict a page. So steps that nearly fill the limit lose the pages of their own
// programs, and then spend all of their time, and the node's disk, on reading them again.
const (
	sampleInterval = 5 * time.Second
	// thrashingSamples is the number of successive intervals after which thrashing is no longer a passing peak.
	thrashingSamples = 12
	// rereads is how often the group must read its whole page cache again within one interval.
	rereads = 8
)

// memorySample has sizes of the whole group. refaultedBytes counts the evicted pages that were read again.
type memorySample struct{ usedBytes, cacheBytes, refaultedBytes int64 }

// AwaitThrashing returns true once the steps have thrashed at their limit for a minute, and false when ctx ends. It never
// returns true on a kernel that does not count refaults.
func (g *Group) AwaitThrashing(ctx context.Context, limitBytes int64) bool {
	last, successive := g.sample(), 0
	for range wait.Every(ctx, sampleInterval) {
		now := g.sample()
		full := now.usedBytes >= limitBytes/10*9
		successive++
		if !full || now.refaultedBytes-last.refaultedBytes < rereads*max(now.cacheBytes, 1<<20) {
			successive = 0
		}
		if successive == thrashingSamples {
			return true
		}
		last = now
	}
	return false
}

// sample returns 0 for each value that it cannot read.
func (g *Group) sample() memorySample {
	dir, usage, prefix := filepath.Join(g.root, "memory", g.name), "memory.usage_in_bytes", "total_"
	if g.unified {
		dir, usage, prefix = filepath.Join(g.root, g.name), "memory.current", ""
	}
	read := func(name string) string {
		data, _ := os.ReadFile(filepath.Join(dir, name))
		return string(data)
	}
	number := func(text string) int64 {
		n, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
		return n
	}
	s := memorySample{usedBytes: number(read(usage))}
	for line := range strings.Lines(read("memory.stat")) {
		switch key, value, _ := strings.Cut(line, " "); key {
		case prefix + "active_file", prefix + "inactive_file":
			s.cacheBytes += number(value)
		case prefix + "workingset_refault_file":
			s.refaultedBytes = number(value) * int64(os.Getpagesize())
		}
	}
	return s
}
