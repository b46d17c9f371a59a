package upstream

import (
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestEjectionDoublesAndIsForgiven(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var e ejection
		for _, want := range []time.Duration{1, 2, 4, 8, 16, 30, 30} {
			want *= time.Second
			if !e.strike(time.Now()) || e.strike(time.Now()) {
				t.Error("many failures at once are not one strike")
			}
			time.Sleep(want - time.Millisecond)
			if !e.ejected(time.Now()) {
				t.Errorf("back before %v", want)
			}
			time.Sleep(time.Millisecond)
			if e.ejected(time.Now()) {
				t.Errorf("still out after %v", want)
			}
		}
		e.forgive()
		e.strike(time.Now())
		time.Sleep(time.Second)
		if e.ejected(time.Now()) {
			t.Error("forgiven, but not from the start")
		}
	})
}

func TestEjectionIsLoggedOncePerOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s standing
		quiet := func() {
			t.Helper()
			if _, _, ok := s.recovered(time.Now()); ok {
				t.Error("said to be back")
			}
		}
		quiet()
		if !s.failed(time.Now()) {
			t.Error("the first failure is no news")
		}
		for range 1000 {
			time.Sleep(settled - time.Millisecond)
			quiet()
			if s.failed(time.Now()) {
				t.Fatal("told of twice")
			}
		}
		quiet()
		time.Sleep(settled)
		if out, failures, ok := s.recovered(time.Now()); !ok || failures != 1001 || out != 1000*(settled-time.Millisecond) {
			t.Errorf("back after %v and %d failures: %v", out, failures, ok)
		}
		quiet()
		if !s.failed(time.Now()) {
			t.Error("the next bout is no news")
		}
	})
}

func TestHoldAndRetireNeverOverlap(t *testing.T) {
	for range 2000 {
		u := &Replica{h2c: &http.Transport{}, conns: &connPool{}, changed: func() {}}
		var after atomic.Bool
		var wg sync.WaitGroup
		for range 4 {
			wg.Go(func() {
				if u.Hold() {
					if after.Load() {
						t.Error("held after it was seen empty")
					}
					u.Release()
				}
			})
		}
		u.retire()
		if u.InFlight() == 0 {
			after.Store(true)
		}
		wg.Wait()
		if u.held.Load() != retiredBit {
			t.Fatalf("held = %x", u.held.Load())
		}
	}
}
