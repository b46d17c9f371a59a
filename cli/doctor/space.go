//go:build linux

package doctor

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"paas/agent/engine"
	"paas/cli/display"
	"paas/cli/host"
	"paas/cluster"
	"paas/internal/docker"
)

const (
	lowMemory = 512 << 20
	badMemory = 64 << 20
	lowDisk   = 2 << 30
	badDisk   = 256 << 20
)

func judgeMemory(f host.MemoryFacts) display.Finding {
	const do = "stop other programs, or scale apps down: paas scale\nlist processes by memory: ps aux --sort -rss"
	text := fmt.Sprintf("%d of %d MiB of memory are available", f.AvailableBytes>>20, f.TotalBytes>>20)
	switch {
	case f.Err != nil:
		return display.Warning("memory", "", "cannot determine available memory: %v", f.Err)
	case f.AvailableBytes < badMemory:
		return display.Broken("memory", cluster.Errorf(cluster.KindUnavailable, "memory", "%s", text).
			Because("the kernel will kill processes to free memory").WithHint(do))
	case f.AvailableBytes < lowMemory:
		return display.Warning("memory", do, "%s; builds need %d MiB", text, lowMemory>>20)
	}
	return display.Fine("memory", "%.1f GiB of memory are available", float64(f.AvailableBytes)/(1<<30))
}

// diskFacts is one file system that a host depends on.
type diskFacts struct {
	cluster.Space
	ReadOnly bool
}

// readDisks looks at the file systems that dirs lie on, each once. A directory
// that is not there yet will be where the nearest one above it is.
func readDisks(dirs ...string) []diskFacts {
	var out []diskFacts
	seen := map[uint64]bool{}
	for _, dir := range dirs {
		var of syscall.Stat_t
		for dir != "" && syscall.Stat(dir, &of) != nil && dir != filepath.Dir(dir) {
			dir = filepath.Dir(dir)
		}
		var fs syscall.Statfs_t
		if dir == "" || seen[of.Dev] || syscall.Statfs(dir, &fs) != nil {
			continue
		}
		seen[of.Dev] = true
		used, left := int64(fs.Blocks-fs.Bfree), int64(fs.Bavail) // as df counts
		out = append(out, diskFacts{cluster.Space{Path: dir, TotalBytes: (used + left) * fs.Bsize, FreeBytes: left * fs.Bsize,
			TotalFiles: int64(fs.Files), FreeFiles: int64(fs.Ffree)}, fs.Flags&syscall.MS_RDONLY != 0})
	}
	return out
}

func judgeDisks(all []diskFacts) []display.Finding {
	if len(all) == 0 {
		return []display.Finding{display.Warning("disk", "", "cannot determine disk usage")}
	}
	var out []display.Finding
	for _, f := range all {
		out = append(out, judgeDisk(f))
	}
	return out
}

// judgeDisk judges as a cluster does, and knows in addition how little is too
// little on a small disk.
func judgeDisk(f diskFacts) display.Finding {
	do := cluster.FreeSpace().String()
	bad := func(why, do string) display.Finding {
		return display.Broken("disk",
			cluster.Errorf(cluster.KindUnavailable, "disk", "the disk at %s is %s", f.Path, f.Space).Because("%s", why).
				WithHint(do))
	}
	switch level := f.Judge(cluster.SpaceAmple); {
	case f.ReadOnly:
		return display.Broken("disk", cluster.Errorf(cluster.KindUnavailable, "disk", "the disk at %s is read-only", f.Path).
			Because("it was mounted read-only, or the kernel found errors on it").WithHint("check the kernel log: sudo dmesg"))
	case f.FreeBytes < badDisk:
		return bad("writes of state and images will soon fail", do)
	case level == cluster.SpaceFull:
		return bad("builds are paused until space is freed", do)
	case level == cluster.SpaceTight, f.FreeBytes < lowDisk:
		return display.Warning("disk", do, "the disk at %s is %s; builds stop at 90%%", f.Path, f.Space)
	}
	return display.Fine("disk", "%.1f GiB of disk are free at %s", float64(f.FreeBytes)/(1<<30), f.Path)
}

// engineDirs returns the directories of the local engine's volumes and images, if it responds.
func engineDirs(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	c, err := docker.Connect()
	if err != nil {
		return nil
	}
	defer func() { _ = c.Close() }()
	if !strings.HasPrefix(c.DaemonHost(), "unix://") {
		return nil // another host's
	}
	info, err := c.Info(ctx)
	if err != nil {
		return nil
	}
	return []string{info.DockerRootDir, engine.ImageDir(info)}
}
