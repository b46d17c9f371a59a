package agent

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/agent/engine"
	"paas/agent/engine/enginetest"
	"paas/agent/logs"
	"paas/cluster"
	"paas/internal/testutil/await"
)

// contract is what the agent relies on. The fake keeps it as a real engine does.
type contract struct {
	*testing.T
	ctx     context.Context
	cluster cluster.ClusterID
	rt      engine.Runtime
	present cluster.Image // an image with a shell that the engine has
}

// patience is how long a real engine may take for what it does at once when idle.
const patience = 30 * time.Second

// check proves the whole contract.
func (c contract) check() {
	ctx, cancel := context.WithCancel(c.Context())
	c.ctx = ctx
	news, connected, watched := watchEngine(ctx, c.rt)
	<-connected
	c.checkImages()
	c.checkLife()
	c.checkCrash(news)
	c.checkKill()
	c.checkVolumes()
	cancel()
	<-watched
}

func (c contract) spec(alloc cluster.AllocationID, command ...string) engine.Spec {
	a := enginetest.Assignment(alloc, command...)
	a.Image = c.present
	return engine.Spec{Cluster: c.cluster, Assignment: a, Image: engine.ImageRef{Image: c.present}}
}

// start creates and starts a container.
func (c contract) start(s engine.Spec) string {
	c.Helper()
	id, err := c.rt.Containers.Create(c.ctx, s)
	if err == nil {
		err = c.rt.Containers.Start(c.ctx, id)
	}
	if err != nil {
		c.Fatal(err)
	}
	return id
}

func (c contract) inspect(id string) engine.Container {
	c.Helper()
	found, err := c.rt.Containers.Inspect(c.ctx, id)
	if err != nil {
		c.Fatal(err)
	}
	return found
}

func (c contract) checkImages() {
	if has, err := c.rt.Images.Has(c.ctx, engine.ImageRef{Image: c.present}); !has || err != nil {
		c.Errorf("present image: %v, %v", has, err)
	}
	absent := engine.ImageRef{Image: cluster.Image{Digest: "sha256:" + strings.Repeat("0", 64)}}
	if has, err := c.rt.Images.Has(c.ctx, absent); has || err != nil {
		c.Errorf("absent image: %v, %v", has, err)
	}
	if err := c.rt.Images.Fetch(c.ctx, absent, func() {}); !errors.Is(err, engine.ErrNoImage) {
		c.Errorf("fetch of an absent image: %v", err)
	}
	if _, err := c.rt.Images.Config(c.ctx, absent); !errors.Is(err, engine.ErrNoImage) {
		c.Errorf("configuration of an absent image: %v", err)
	}
}

func (c contract) checkLife() {
	s := c.spec("a-1", enginetest.Sleep()...)
	first, err := c.rt.Containers.Create(c.ctx, s)
	if err != nil {
		c.Fatal(err)
	}
	if x := c.inspect(first); !x.Created || x.Running || x.Allocation != "a-1" || x.App != "blog" || x.Instance != "web.1" || x.Spec != s.Hash() {
		c.Errorf("created: %+v", x)
	}
	if err := c.rt.Containers.Start(c.ctx, first); err != nil {
		c.Fatal(err)
	}
	if x := c.inspect(first); !x.Running || x.Created || x.IP == "" || x.PID == 0 || x.StartedAt.IsZero() {
		c.Errorf("started: %+v", x)
	}
	if all, err := c.rt.Containers.List(c.ctx); err != nil || len(all) != 1 || all[0].ID != first || !all[0].Running {
		c.Errorf("list: %+v, %v", all, err)
	}
	second := c.start(s)
	if _, err := c.rt.Containers.Inspect(c.ctx, first); !errors.Is(err, engine.ErrNoContainer) || second == first {
		c.Errorf("a second container of the same name did not replace the first: %v", err)
	}
	for range 2 { // the second time it has stopped already
		if err := c.rt.Containers.Stop(c.ctx, second, 5*time.Second); err != nil {
			c.Errorf("stop: %v", err)
		}
	}
	if x := c.inspect(second); x.Running || x.ExitCode != 143 || x.FinishedAt.IsZero() {
		c.Errorf("stopped: %+v", x)
	}
	if own, err := c.rt.Engine.ExitedByItself(c.ctx, second, c.inspect(second).StartedAt); own || err != nil {
		c.Errorf("a stopped container counts as one without a signal: %t, %v", own, err)
	}
	for range 2 { // the second time it is gone already
		if err := c.rt.Containers.Remove(c.ctx, second); err != nil {
			c.Errorf("remove: %v", err)
		}
	}
	for _, err := range []error{c.rt.Containers.Stop(c.ctx, second, 0), c.rt.Containers.Start(c.ctx, second)} {
		if !errors.Is(err, engine.ErrNoContainer) {
			c.Errorf("a container that is gone: %v", err)
		}
	}
}

func (c contract) checkCrash(news func() []string) {
	id := c.start(c.spec("a-2", enginetest.Crash()...))
	await.True(c.T, "news of the crash", func() bool { return slices.Contains(news(), "a-2") && !c.inspect(id).Running })
	await.True(c.T, "the engine remembers the exit", func() bool {
		own, err := c.rt.Engine.ExitedByItself(c.ctx, id, c.inspect(id).StartedAt)
		return own && err == nil
	})
	if x := c.inspect(id); x.ExitCode != 3 || x.OOM {
		c.Errorf("crashed: %+v", x)
	}
	if lines := logs.ReadTail(c.ctx, c.rt.Logs, id, 20); len(lines) != 1 || lines[0].Text != "boom" || lines[0].At.IsZero() {
		c.Errorf("log: %+v", lines)
	}
}

func (c contract) checkKill() {
	id := c.start(c.spec("a-3", enginetest.IgnoreTERM()...))
	await.True(c.T, "the trap is set", func() bool { return len(logs.ReadTail(c.ctx, c.rt.Logs, id, 1)) > 0 })
	begun := time.Now()
	if err := c.rt.Containers.Stop(c.ctx, id, 2*time.Second); err != nil {
		c.Fatal(err)
	}
	if took := time.Since(begun); took < 1900*time.Millisecond || took > 10*time.Second || c.inspect(id).ExitCode != 137 {
		c.Errorf("killed after %s with code %d", took, c.inspect(id).ExitCode)
	}
}

// checkVolumes: data outlives its containers, is not begun again, and goes only when
// nothing has it.
func (c contract) checkVolumes() {
	s := c.spec("a-4", enginetest.Sleep()...)
	s.Assignment.Mounts = []cluster.Mount{{Volume: "vol-1", Name: "data", Path: "/data", Fresh: true}, {Volume: "vol-2", Name: "more", Path: "/more", Fresh: true}}
	id := c.start(s)
	if x := c.inspect(id); !slices.Equal(x.Volumes, []cluster.VolumeID{"vol-1", "vol-2"}) {
		c.Errorf("volumes: %+v", x)
	}
	if all, err := c.rt.Containers.List(c.ctx); err != nil || !slices.ContainsFunc(all, func(x engine.Container) bool { return x.ID == id && len(x.Volumes) == 2 }) {
		c.Errorf("list: %+v, %v", all, err)
	}
	if err := c.rt.Volumes.DestroyVolume(c.ctx, volumeRef("vol-1")); err == nil {
		c.Error("a volume was destroyed under a running container")
	}
	if err := c.rt.Containers.Stop(c.ctx, id, time.Second); err != nil {
		c.Fatal(err)
	}
	if err := c.rt.Volumes.DestroyVolume(c.ctx, volumeRef("vol-1")); err == nil {
		c.Error("a volume was destroyed under a container that may start again")
	}
	if err := c.rt.Containers.Remove(c.ctx, id); err != nil {
		c.Fatal(err)
	}
	s.Assignment.Mounts[0].Fresh = false
	second := c.start(s) // both are there
	if err := c.rt.Containers.Remove(c.ctx, second); err != nil {
		c.Fatal(err)
	}
	for range 2 { // the second time it is gone already
		if err := c.rt.Volumes.DestroyVolume(c.ctx, volumeRef("vol-1")); err != nil {
			c.Errorf("destroy: %v", err)
		}
	}
	if _, err := c.rt.Containers.Create(c.ctx, s); !errors.Is(err, engine.ErrNoVolume) {
		c.Errorf("a volume that is lost: %v", err)
	}
	if err := c.rt.Volumes.DestroyVolume(c.ctx, volumeRef("vol-2")); err != nil {
		c.Errorf("destroy: %v", err)
	}
}

// watchEngine watches an engine: which allocations were spoken of, whether nothing can
// be missed any more, and whether the watch ended.
func watchEngine(ctx context.Context, rt engine.Runtime) (seen func() []string, connected, ended chan struct{}) {
	connected, ended = make(chan struct{}), make(chan struct{})
	events := make(chan engine.Event, 1000)
	go func() {
		defer close(ended)
		_ = rt.Engine.Watch(ctx, func() { close(connected) }, func(e engine.Event) { events <- e })
	}()
	var all []string
	return func() []string {
		for {
			select {
			case e := <-events:
				all = append(all, string(e.Allocation))
			default:
				return all
			}
		}
	}, connected, ended
}

func TestFakeKeepsTheRuntimeContract(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := enginetest.New()
		f.Images["sha256:present"] = true
		contract{T: t, cluster: "c0ffee", rt: f.Runtime(), present: cluster.Image{Digest: "sha256:present"}}.check()
	})
}

// volumeRef identifies a volume as an older server does.
func volumeRef(id cluster.VolumeID) cluster.VolumeRef {
	return cluster.VolumeRef{Mount: cluster.Mount{Volume: id}}
}
