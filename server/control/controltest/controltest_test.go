package controltest

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"

	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// A bubble panics if a goroutine outlives it, as one does that waits for a proposal that Raft dropped at its shutdown.
func TestAbandonedProposalsDoNotOutliveTheStore(t *testing.T) {
	for range 10 {
		synctest.Test(t, func(t *testing.T) {
			p := New(t)
			ctx, cancel := context.WithCancel(t.Context())
			var callers sync.WaitGroup
			for i := range 100 {
				callers.Go(func() {
					create := command.CreateApp{By: control.Platform(), Name: cluster.AppName(fmt.Sprintf("app-%d", i))}
					_, _ = p.Store.Propose(ctx, create) // most are cancelled
					cancel()
				})
			}
			callers.Wait()
			cancel()
		})
	}
}
