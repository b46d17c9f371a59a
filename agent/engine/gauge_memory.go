package engine

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"paas/internal/docker"
)

// A MemoryGroup is a cgroup of the memory controller. One that does not exist is empty.
type MemoryGroup struct {
	Dir     string
	Unified bool // cgroup v2
}

// Memory returns the memory cgroup of the container.
func (g *Gauge) Memory() MemoryGroup { return MemoryGroup{g.memory, g.unified} }

// MemoryOf returns the cgroup of a container. ok is false if its main process has ended, or is not on this host.
func MemoryOf(c Container) (_ MemoryGroup, ok bool) {
	g, err := NewGauge(c.PID)
	if err != nil || c.ID == "" {
		return MemoryGroup{}, false
	}
	return g.Memory(), strings.Contains(filepath.Base(g.memory), c.ID)
}

// ResidentBytes returns the memory that the kernel cannot free without swap: anonymous pages, shared memory and tmpfs.
func (m MemoryGroup) ResidentBytes() int64 {
	stat := contents(m.Dir, "memory.stat")
	if m.Unified {
		return field(stat, "anon") + field(stat, "shmem")
	}
	return field(stat, "total_rss") + field(stat, "total_shmem")
}

// Room returns the group's own limit, and the part of it that is free or page cache. Both are 0 without a limit.
func (m MemoryGroup) Room() (available, limit int64) {
	limitFile, usageFile, prefix := "memory.limit_in_bytes", "memory.usage_in_bytes", "total_"
	if m.Unified {
		limitFile, usageFile, prefix = "memory.max", "memory.current", ""
	}
	if limit = number(contents(m.Dir, limitFile)); limit == 0 || limit >= unlimited {
		return 0, 0
	}
	stat := contents(m.Dir, "memory.stat")
	cached := field(stat, prefix+"active_file") + field(stat, prefix+"inactive_file") + field(stat, "slab_reclaimable")
	return limit - number(contents(m.Dir, usageFile)) + cached, limit
}

// Ancestors returns the groups above m, ending with the root.
func (m MemoryGroup) Ancestors() (all []MemoryGroup) {
	for dir := filepath.Dir(m.Dir); ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "cgroup.procs")); err != nil || dir == filepath.Dir(dir) {
			return all
		}
		all = append(all, MemoryGroup{dir, m.Unified})
	}
}

// Builds returns the group of the build steps of the engine that runs the container of m.
func (m MemoryGroup) Builds() MemoryGroup {
	if above := m.Ancestors(); strings.HasSuffix(m.Dir, ".scope") && len(above) > 0 { // the systemd driver
		return MemoryGroup{filepath.Join(above[len(above)-1].Dir, docker.BuildSlice), m.Unified}
	}
	return MemoryGroup{filepath.Join(filepath.Dir(m.Dir), "buildkit"), m.Unified}
}

// Processes returns the IDs of the processes in the group and below it.
func (m MemoryGroup) Processes() (all []int) {
	_ = filepath.WalkDir(m.Dir, func(dir string, e fs.DirEntry, err error) error { // groups vanish at any time
		if err == nil && e.IsDir() {
			for line := range bytes.Lines(contents(dir, "cgroup.procs")) {
				if pid := int(number(line)); pid > 1 { // a process of another namespace appears as 0
					all = append(all, pid)
				}
			}
		}
		return nil
	})
	return all
}
