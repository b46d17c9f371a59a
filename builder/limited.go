package builder

import (
	"cmp"
	"context"
	"errors"
	"os"
	"sync"

	"paas/builder/cgroup"
	"paas/cluster"
)

// limitSteps puts all build steps of the engine under this builder's limits. It
// returns their group, into which the classic builder's containers belong, too,
// and its memory and the node's in bytes. group is nil where steps cannot be limited, memory 0
// when the engine does not answer. A build goes on without: that is worth one
// warning, not an outage.
func (b *Builder) limitSteps(ctx context.Context) (group *cgroup.Group, memory, nodeMemory int64) {
	f, err := b.engine.controlGroups(ctx)
	if err != nil {
		return nil, 0, 0 // the build itself says that the engine is away
	}
	l := b.limits()
	l.MemoryBytes = cmp.Or(l.MemoryBytes, cgroup.DefaultMemory(f.MemoryBytes))
	g, err := cgroup.GroupOf(f, cgroup.Root)
	if err == nil {
		err = g.Limit(ctx, cgroup.Limits{MemoryBytes: l.MemoryBytes, CPUMilli: l.CPUMilli, PIDs: l.PIDs})
	}
	if err != nil {
		b.unlimited.Do(func() { b.warnUnlimited(err) })
		return nil, l.MemoryBytes, f.MemoryBytes
	}
	return g, l.MemoryBytes, f.MemoryBytes
}

func (b *Builder) warnUnlimited(err error) {
	b.logger.Warn("BuildKit build steps have no memory, process or CPU limits", "err", err)
}

// CheckLimits says why build steps on this host's engine cannot be limited; nil
// when they can. It changes nothing.
func CheckLimits(ctx context.Context) error {
	e, err := newEngine()
	if err != nil {
		return err
	}
	defer e.client().Close()
	f, err := e.controlGroups(ctx)
	if err != nil {
		return err
	}
	g, err := cgroup.GroupOf(f, cgroup.Root)
	if err == nil {
		err = g.Usable(os.Geteuid())
	}
	if err != nil {
		return cluster.Errorf(cluster.KindUnavailable, "build limits", "build steps run without memory, process or CPU limits").Because("%v", err).Wrap(err)
	}
	return nil
}

// buildLimited puts the steps under the host's limits and says so when a build
// failed for want of memory.
func (j *job) buildLimited(ctx context.Context, kind Engine, s buildSpec) (string, error) {
	group, memory, nodeMemory := j.b.limitSteps(ctx)
	s.limits.MemoryBytes = memory
	var watch *cgroup.MemoryWatch
	if group != nil {
		s.parent = group.Parent()
		catcher, err := group.Catch(j.b.logger)
		if err != nil {
			j.b.unlimited.Do(func() { j.b.warnUnlimited(err) })
		}
		defer catcher.Close() // a descriptor of ours: nothing is lost
		if watch, err = group.WatchMemory(); err != nil {
			j.b.logger.Warn("cannot detect when a build runs out of memory", "err", err)
		}
		defer watch.Close() // a descriptor of ours: nothing is lost
	}
	building, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	thrashed := false
	if group != nil {
		watcher.Go(func() {
			thrashed = group.AwaitThrashing(building, memory)
			stop()
		})
	}
	id, err := j.buildBeating(building, kind, s)
	stop()
	watcher.Wait()
	if thrashed && err != nil {
		return "", &engineError{text: "the build was stopped", thrashed: true, memoryBytes: memory, nodeBytes: nodeMemory}
	}
	if ended, ok := errors.AsType[*engineError](err); ok {
		ended.outOfMemory, ended.memoryBytes, ended.nodeBytes = watch.RanOut(), memory, nodeMemory
	}
	return id, err
}

// buildBeating shows that the build lives.
func (j *job) buildBeating(ctx context.Context, kind Engine, s buildSpec) (string, error) {
	beating, end := context.WithCancel(ctx)
	var beat sync.WaitGroup
	beat.Go(func() { j.out.heartbeat(beating, "building") })
	defer beat.Wait()
	defer end()
	return j.buildWith(ctx, kind, s)
}
