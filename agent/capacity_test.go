package agent

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"paas/agent/engine"
	"paas/api/mesh"
)

// hungEngine takes questions and answers none.
type hungEngine struct{ engine.Engine }

func (hungEngine) Info(ctx context.Context) (engine.Info, error) {
	<-ctx.Done()
	return engine.Info{}, ctx.Err()
}

// A node whose engine hangs says hello all the same, in time for a second server
// inside its lease: else everything on it would be placed elsewhere.
func TestAHungEngineDoesNotKeepTheNodeFromItsServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &Agent{config: Config{Apps: true}, runtime: engine.Runtime{Engine: hungEngine{}}}
		begun := time.Now()
		got := make(chan engine.Info, 1)
		go func() { got <- a.engineInfo(t.Context()) }()
		select {
		case info := <-got:
			if took := time.Since(begun); took > mesh.NodeLease/2 || info.CPUs == 0 || info.Arch == "" {
				t.Errorf("after %s: %+v", took, info)
			}
		case <-time.After(time.Minute):
			t.Fatal("the node waits for its engine")
		}
	})
}

func TestCapacityKeepsSomeForTheHost(t *testing.T) {
	for _, c := range []struct {
		share                               Share
		memory, cpus, wantMemory, wantMilli int64
	}{
		{Share{}, 512 << 20, 1, 384 << 20, 900},
		{Share{}, 2 << 30, 2, 1792 << 20, 1800},
		{Share{}, 8 << 30, 4, 8<<30 - 8<<30/10, 3600},
		{Share{}, 256 << 30, 64, 254 << 30, 63500},
		{Share{}, 0, 0, 0, 0},
		{Share{MemoryBytes: 2 << 30, CPUMilli: 2000}, 256 << 30, 64, 1792 << 20, 1800}, // as a machine of that size
		{Share{CPUMilli: 1500}, 8 << 30, 4, 8<<30 - 8<<30/10, 1350},
		{Share{MemoryBytes: 512 << 20}, 8 << 30, 4, 384 << 20, 3600},
		{Share{MemoryBytes: 64 << 30, CPUMilli: 64000}, 2 << 30, 2, 1792 << 20, 1800}, // the machine shrank
		{Share{MemoryBytes: 2 << 30, CPUMilli: 2000}, 0, 0, 0, 0},                     // it runs no apps
	} {
		if m, cpu := c.share.capacity(c.memory, int(c.cpus)); m != c.wantMemory || cpu != c.wantMilli {
			t.Errorf("%+v of %d bytes, %d CPUs: got %d, %d, want %d, %d", c.share, c.memory, c.cpus, m, cpu, c.wantMemory, c.wantMilli)
		}
	}
}
