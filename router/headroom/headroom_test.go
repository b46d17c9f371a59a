package headroom

import "testing"

const mb = 1 << 20

func (p *pacer) after(seconds int, perSecond, live int64) (percent, releases int) {
	for range seconds {
		var release bool
		if percent, release = p.next(p.allocated+perSecond, live); release {
			releases++
		}
	}
	return percent, releases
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
