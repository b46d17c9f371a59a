package offers

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"paas/cluster"
)

type probeResult[T any] struct {
	path  string
	value T
	err   error
}

// probeAll calls probe for all offers at once, and returns within ProbeTime.
func probeAll[T any](ctx context.Context, n *Node, probe func(dir string) (T, error)) []probeResult[T] {
	ctx, cancel := context.WithTimeout(ctx, ProbeTime)
	defer cancel()
	all, _ := Read(n.DataDir) // a damaged list offers nothing, and its volumes report why
	out := make([]probeResult[T], len(all))
	var probes sync.WaitGroup
	for i, o := range all {
		probes.Go(func() {
			value, err := inTurn(ctx, n, o.Path, func() (T, error) { return probe(o.Path) })
			out[i] = probeResult[T]{o.Path, value, err}
		})
	}
	probes.Wait()
	return out
}

// Status returns the condition of all offers, within ProbeTime.
func (n *Node) Status(ctx context.Context) (out []cluster.OfferStatus) {
	var spaces []cluster.Space
	for _, r := range probeAll(ctx, n, n.measure) {
		s := cluster.OfferStatus{Path: r.path, TotalBytes: r.value.TotalBytes}
		if r.err != nil {
			s.Problem = r.err.Error()
		} else if s.TotalBytes > 0 {
			step := max(1, s.TotalBytes/1000)
			s.FreeBytes = min(s.TotalBytes, (r.value.FreeBytes+step-1)/step*step)
			spaces = append(spaces, r.value)
		}
		out = append(out, s)
	}
	n.spaces.Store(&spaces)
	return out
}

// Spaces returns the usage of the offers that the last call of Status could measure. It touches no disk.
func (n *Node) Spaces() []cluster.Space {
	if last := n.spaces.Load(); last != nil {
		return slices.Clone(*last)
	}
	return nil
}

func (n *Node) measure(dir string) (cluster.Space, error) {
	f, err := n.open(dir)
	if err != nil {
		return cluster.Space{}, err
	}
	defer f.Close()
	var stat unix.Statfs_t
	err = unix.Fstatfs(int(f.Fd()), &stat)
	return cluster.Space{Path: dir, TotalBytes: int64(stat.Blocks) * stat.Bsize, FreeBytes: int64(stat.Bavail) * stat.Bsize,
		TotalFiles: int64(stat.Files), FreeFiles: int64(stat.Ffree)}, err
}

// Discover returns the volumes with data on the disks that respond within ProbeTime, if wanted accepts their names. On a
// network share, they may be those of other nodes. wanted may still be called after Discover has returned.
func (n *Node) Discover(ctx context.Context, wanted func(name string) bool) (all []Volume) {
	for _, r := range probeAll(ctx, n, func(disk string) ([]Volume, error) { return n.volumesOn(disk, wanted) }) {
		all = append(all, r.value...)
	}
	return all
}

func (n *Node) volumesOn(disk string, wanted func(name string) bool) (all []Volume, _ error) {
	parent, err := n.open(filepath.Join(disk, cluster.VolumesDirectory))
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	entries, err := os.ReadDir(pathOf(parent))
	for _, e := range entries {
		if wanted(e.Name()) && hasEntries(parent, e.Name()) {
			all = append(all, Volume{Name: e.Name(), VolumeLocation: cluster.VolumeLocation{Disk: disk}})
		}
	}
	return all, err
}

func hasEntries(parent *os.File, name string) bool {
	dir, err := openChild(parent, name)
	if err != nil {
		return false
	}
	defer dir.Close()
	_, err = dir.Readdirnames(1)
	return err == nil
}
