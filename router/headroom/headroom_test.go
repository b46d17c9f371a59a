package headroom

import (
	"context"
	"runtime"
	"runtime/metrics"
	"sync"
	"testing"

	"paas/internal/testutil/await"
)

const mb = 1 << 20

func (p *pacer) after(seconds int, perSecond, live int64) (percent, releases int) {
	for range seconds {
		if p.sample(heap{allocated: p.allocated + perSecond, live: live}, p.requests+100) {
			releases++
		}
	}
	return p.percent(heap{live: live}), releases
}

func TestOnlyASmallBusyHeapOnALargeHostGetsMoreRoom(t *testing.T) {
	for _, tt := range []struct {
		host, perSecond, live int64
		want                  int
	}{
		{8192 * mb, 5 * mb, 16 * mb, 400},
		{2048 * mb, 5 * mb, 16 * mb, 200},
		{8192 * mb, 5 * mb, 0, 500},
		{8192 * mb, 5 * mb, 500 * mb, 100},
		{8192 * mb, mb / 2, 16 * mb, 100},
		{512 * mb, 5 * mb, 16 * mb, 100},
		{0, 5 * mb, 16 * mb, 100},
	} {
		if got, releases := newPacer(tt.host).after(60, tt.perSecond, tt.live); got != tt.want || releases > 0 {
			t.Errorf("%+v: GOGC=%d and %d releases", tt, got, releases)
		}
	}
}

func TestMemoryIsReleasedOnceAfterALargeBurst(t *testing.T) {
	p := newPacer(8192 * mb)
	for i, step := range []struct{ seconds, mb, percent, releases int }{
		{1, 50, 100, 0}, {60, 0, 100, 0},
		{5, 50, 400, 0}, {9, 0, 400, 0}, {1, 50, 400, 0}, {9, 0, 400, 0}, {60, 0, 100, 1},
		{3, 2, 400, 0}, {60, 0, 100, 0},
	} {
		if percent, releases := p.after(step.seconds, int64(step.mb)*mb, 16*mb); percent != step.percent || releases != step.releases {
			t.Errorf("step %d: GOGC=%d and %d releases, want %+v", i, percent, releases, step)
		}
	}
}

func TestBuffersAllowGarbageOnlyWhileThereAreVisitors(t *testing.T) {
	p, backup, state := newPacer(8192*mb), heap{live: 32 * mb, scannable: 8 * mb}, heap{live: 500 * mb, scannable: 300 * mb}
	for i, step := range []struct{ seconds, requests, percent int }{{60, 1, 50}, {1, 50, 200}, {9, 0, 200}, {1, 0, 50}} {
		for range step.seconds {
			p.sample(heap{allocated: p.allocated + 50*mb}, p.requests+uint64(step.requests))
		}
		if p.percent(backup) != step.percent || p.percent(state) != 100 {
			t.Errorf("step %d: GOGC=%d for a backup, and %d for a large state", i, p.percent(backup), p.percent(state))
		}
	}
}

func TestThePaceFollowsTheHeap(t *testing.T) {
	t.Setenv("GOGC", "")
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { Run(ctx, 0, func() uint64 { return 0 }) })
	reaches := func(percent uint64) func() bool {
		return func() bool {
			runtime.GC()
			s := []metrics.Sample{{Name: "/gc/gogc:percent"}}
			metrics.Read(s)
			return s[0].Value.Uint64() == percent
		}
	}
	buffer := make([]byte, 64*mb)
	await.True(t, "a buffer lowers GOGC", reaches(minPercent))
	runtime.KeepAlive(buffer)
	await.True(t, "GOGC is back at its default", reaches(defaultPercent))
}
