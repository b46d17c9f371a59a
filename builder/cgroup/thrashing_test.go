package cgroup

import (
	"context"
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"paas/internal/testutil/fixture"
)

func TestThrashingIsLastingRereadingAtTheLimit(t *testing.T) {
	const limit = 234 << 20
	for name, c := range map[string]struct {
		usedBytes, cacheBytes, bytesPerSecond int64
		lasts                                 time.Duration
		want                                  bool
	}{
		"a fast disk":             {limit, 700 << 10, 400 << 20, time.Hour, true},
		"a slow disk":             {limit, 2 << 20, 10 << 20, time.Hour, true},
		"a short peak":            {limit, 700 << 10, 400 << 20, 45 * time.Second, false},
		"a full, but large cache": {limit, 150 << 20, 100 << 20, time.Hour, false},
		"a full, but quiet group": {limit, 700 << 10, 0, time.Hour, false},
		"far below the limit":     {limit / 2, 700 << 10, 400 << 20, time.Hour, false},
	} {
		for _, unified := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, unified %t", name, unified), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					g := &Group{root: t.TempDir(), name: "steps", unified: unified}
					usage, stat, prefix := "memory/steps/memory.usage_in_bytes", "memory/steps/memory.stat", "total_"
					if unified {
						usage, stat, prefix = "steps/memory.current", "steps/memory.stat", ""
					}
					fixture.AddFile(t, g.root, usage, fmt.Sprintln(c.usedBytes))
					ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
					defer cancel()
					result := make(chan bool, 1)
					go func() { result <- g.AwaitThrashing(ctx, limit) }()
					time.Sleep(sampleInterval / 2) // the files change between two samples
					for passed := time.Duration(0); ctx.Err() == nil; passed += sampleInterval {
						pages := c.bytesPerSecond * int64(min(passed, c.lasts).Seconds()) / int64(os.Getpagesize())
						fixture.AddFile(t, g.root, stat, fmt.Sprintf("%sinactive_file %d\n%[1]sworkingset_refault_file %[3]d\n", prefix, c.cacheBytes, pages))
						time.Sleep(sampleInterval)
					}
					if got := <-result; got != c.want {
						t.Errorf("AwaitThrashing = %t, want %t", got, c.want)
					}
				})
			})
		}
	}
}
