package agent

import (
	"context"
	"sync/atomic"
	"syscall"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

// spaceEvery is how often file systems are measured: that costs microseconds,
// and a disk that is written at 1 GB/s loses 2 GB meanwhile.
const spaceEvery = 2 * time.Second

// spaceWatch measures the file systems that the node depends on.
type spaceWatch struct {
	// dir is the agent's own directory. root asks for the engine's root and the directory of its images;
	// they are "" if no engine responds.
	dir  string
	root func(ctx context.Context) (root, images string)
	// filled has capacity 1: a level changed. Sent by run; received by the retention.
	filled chan struct{}
	told   func([]cluster.Space)           // nil: nobody
	now    atomic.Pointer[[]cluster.Space] // judged; nil before the first measurement
	engine atomic.Pointer[string]          // the directory of the engine's images; nil before it answered
}

// run measures until ctx ends. The engine is asked until it has answered once.
func (w *spaceWatch) run(ctx context.Context) error {
	var root, images string
	for ctx.Err() == nil {
		w.judge(withVolumes(measure(w.dir, root, images), root))
		if root == "" {
			if root, images = w.root(ctx); root != "" {
				w.engine.Store(&images)
				continue
			}
		}
		_ = wait.Sleep(ctx, spaceEvery)
	}
	return nil
}

// judge takes a measurement and says whether a level changed.
func (w *spaceWatch) judge(all []cluster.Space) {
	all, changed := cluster.JudgeSpaces(w.last(), all)
	w.now.Store(&all)
	if w.told != nil {
		w.told(all)
	}
	if changed {
		wait.Notify(w.filled)
	}
}

// engineSpace measures where the engine keeps images; false when that is not known.
func (w *spaceWatch) engineSpace() (cluster.Space, bool) {
	root := w.engine.Load()
	if root == nil {
		return cluster.Space{}, false
	}
	all := measure(*root)
	if len(all) == 0 {
		return cluster.Space{}, false
	}
	return all[0], true
}

// last is the newest measurement; nil before the first.
func (w *spaceWatch) last() []cluster.Space {
	if all := w.now.Load(); all != nil {
		return *all
	}
	return nil
}

// withVolumes sets VolumesFreeBytes and VolumesCompress for the engine at root.
func withVolumes(all []cluster.Space, root string) []cluster.Space {
	if both := measure(root, root+"/volumes"); len(both) == 2 && len(all) > 0 {
		all[len(all)-1].VolumesFreeBytes = max(1, both[1].FreeBytes)
	}
	var fs syscall.Statfs_t
	// Only root may enter the engine's directory.
	if root != "" && len(all) > 0 && (syscall.Statfs(root+"/volumes", &fs) == nil || syscall.Statfs(root, &fs) == nil) {
		all[len(all)-1].VolumesCompress = canCompress(&fs)
	}
	return all
}

// canCompress decides by the type of a file system, because compression can be turned on for a single directory.
func canCompress(fs *syscall.Statfs_t) bool {
	const btrfs, zfs, bcachefs = 0x9123683e, 0x2fc12fc1, 0xca451a4e
	kind := uint32(fs.Type)
	return kind == btrfs || kind == zfs || kind == bcachefs
}

// measure looks at the file systems that dirs lie on, each once. What cannot be
// looked at is left out: an engine's root may be on another machine.
func measure(dirs ...string) []cluster.Space {
	var out []cluster.Space
	seen := map[uint64]bool{}
	for _, dir := range dirs {
		var of syscall.Stat_t
		var fs syscall.Statfs_t
		if dir == "" || syscall.Stat(dir, &of) != nil || syscall.Statfs(dir, &fs) != nil || seen[of.Dev] {
			continue
		}
		seen[of.Dev] = true
		out = append(out, spaceOf(dir, &fs))
	}
	return out
}

// spaceOf counts as df does: what is kept for root is neither used nor free.
func spaceOf(dir string, fs *syscall.Statfs_t) cluster.Space {
	used := int64(fs.Blocks - fs.Bfree)
	free := int64(fs.Bavail)
	return cluster.Space{Path: dir, TotalBytes: (used + free) * fs.Bsize, FreeBytes: free * fs.Bsize,
		TotalFiles: int64(fs.Files), FreeFiles: int64(fs.Ffree)}
}

// engineRoot asks the engine where it keeps images, containers and their logs.
func (a *Agent) engineRoot(ctx context.Context) (root, images string) {
	if a.docker == nil {
		return "", ""
	}
	ctx, cancel := context.WithTimeout(ctx, infoTimeout)
	defer cancel()
	info, err := a.docker.Info(ctx)
	if err != nil {
		return "", "" // others say that the engine is down
	}
	if len(measure(info.ImageDir)) == 0 { // containerd was moved in another way than by its usual file
		return info.Root, info.Root
	}
	return info.Root, info.ImageDir
}
