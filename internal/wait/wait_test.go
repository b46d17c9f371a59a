package wait

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleepEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		start := time.Now()
		if err := Sleep(ctx, time.Second); err != nil || time.Since(start) != time.Second {
			t.Errorf("Sleep(1s) = %v after %v", err, time.Since(start))
		}
		if err := Sleep(ctx, time.Hour); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != time.Minute {
			t.Errorf("Sleep(1h) = %v after %v", err, time.Since(start))
		}
	})
}

func TestBackoffDoublesUpToItsLimit(t *testing.T) {
	for failures, want := range map[int]time.Duration{
		0: 100 * time.Millisecond, 1: 100 * time.Millisecond, 2: 200 * time.Millisecond,
		6: 3200 * time.Millisecond, 7: 5 * time.Second, 1000: 5 * time.Second,
	} {
		if got := Delay(100*time.Millisecond, 5*time.Second, failures); got != want {
			t.Errorf("after %d failures: got %v, want %v", failures, got, want)
		}
	}
}

func TestLoopBacksOffUntilAPassSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 700*time.Millisecond)
		defer cancel()
		var passes []int64
		began, reports := time.Now(), 0
		Loop(ctx, func() error {
			if passes = append(passes, time.Since(began).Milliseconds()); len(passes) == 3 {
				return nil
			}
			return errors.New("unavailable")
		}, func(error) { reports++ })
		if want := []int64{0, 100, 300, 300, 400, 600}; !slices.Equal(passes, want) || reports != 5 {
			t.Errorf("got passes at %v ms and %d reports, want %v and 5", passes, reports, want)
		}
	})
}

func TestNotifyMergesSignals(t *testing.T) {
	c := make(chan struct{}, 1)
	Notify(c)
	Notify(c)
	if len(c) != 1 {
		t.Errorf("%d signals are pending", len(c))
	}
}

func TestTicksAreAligned(t *testing.T) {
	for _, c := range []struct{ offset, want time.Duration }{
		{0, time.Second},
		{300 * time.Millisecond, time.Second},
		{time.Second - time.Millisecond, 2 * time.Second}, // not twice for one multiple
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			time.Sleep(c.offset)
			if got := (<-Tick(time.Second)).Sub(began); got != c.want {
				t.Errorf("after %v: a tick at %v, want %v", c.offset, got, c.want)
			}
		})
	}
}

func TestStaggeredTicksStayAligned(t *testing.T) {
	defer func() { phase = 0 }()
	StaggerTicks()
	first := phase
	StaggerTicks()
	if phase == first { // the chance is 1 in 6e10
		t.Fatalf("two processes would both have the phase %v", phase)
	}
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		for _, d := range []time.Duration{250 * time.Millisecond, time.Second, 5 * time.Second} {
			if got := (<-Tick(d)).Sub(began) % d; got != phase%d {
				t.Errorf("a tick of %v has the phase %v, want %v", d, got, phase%d)
			}
		}
	})
}

func TestEveryKeepsItsIntervalUntilTheContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3700*time.Millisecond)
		defer cancel()
		began := time.Now()
		var got []time.Duration
		for range Every(ctx, time.Second) {
			got = append(got, time.Since(began))
			time.Sleep(time.Second / 2)
		}
		if !slices.Equal(got, []time.Duration{time.Second, 2 * time.Second, 3 * time.Second}) {
			t.Errorf("ticks at %v", got)
		}
	})
}

func TestResetOnReadPostponesTheTimerOnlyForData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, timer := time.Now(), time.NewTimer(time.Minute)
		r := ResetOnRead(strings.NewReader("ab"), timer, time.Minute)
		for range 3 {
			time.Sleep(time.Second)
			_, _ = r.Read(make([]byte, 1))
		}
		if got := (<-timer.C).Sub(began); got != 62*time.Second {
			t.Errorf("the timer fired after %v", got)
		}
	})
}
