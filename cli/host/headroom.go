//go:build linux

package host

import (
	"context"
	"sync"

	"paas/agent"
	"paas/router/headroom"
)

// paceCollector adjusts the garbage collector to the node's load until stop is called.
func paceCollector(ctx context.Context, a *agent.Agent) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { headroom.Run(ctx, ReadMemory("/").TotalBytes, a.RequestCount) })
	return func() {
		cancel()
		running.Wait()
	}
}
