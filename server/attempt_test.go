package server_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// Apps are created through every server while the leader changes repeatedly. Each is created exactly once.
func TestWritesOutliveTheirLeader(t *testing.T) {
	t.Parallel()
	g := servertest.GrowGroup(t, servertest.MakeHost(t, nil), 3) // with the default timeouts, because elections are welcome
	const each = 12
	var writers sync.WaitGroup
	var moves, made atomic.Int64
	deadline := time.Now().Add(servertest.LongEnough)
	for i, h := range g {
		writers.Go(func() {
			for n := 0; n < each || moves.Load() < 2 && time.Now().Before(deadline); n++ {
				made.Add(1)
				name := cluster.AppName(fmt.Sprintf("app-%d-%d", i, n))
				if _, err := h.Client.CreateApp(t.Context(), api.CreateApp{Name: name}); err != nil {
					t.Errorf("create %s: %v", name, err)
				}
			}
		})
	}
	done := make(chan struct{})
	go func() { writers.Wait(); close(done) }()
	for {
		select {
		case <-done:
			list, err := g[0].Client.Apps(t.Context())
			if err != nil || len(list) != int(made.Load()) {
				t.Errorf("%d apps, %v; want %d", len(list), err, made.Load())
			}
			if moves.Load() == 0 {
				t.Error("the lead never moved")
			}
			return
		case <-time.After(50 * time.Millisecond):
		}
		for _, h := range g {
			// Without a limit, the leader changes faster than a busy machine can write.
			if moves.Load() < each && h.Server.Store.Leading() && h.Server.Store.Step(t.Context()) == nil {
				moves.Add(1)
			}
		}
	}
}
