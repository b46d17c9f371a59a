package backups

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestScheduledWorkTakesTurnsButWaitsForNoLongOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, began := make(turns, 2), time.Now()
		long := all.take(t.Context())
		time.AfterFunc(time.Minute, all.take(t.Context()))
		for _, want := range []time.Duration{time.Minute, maxTurn} {
			defer all.take(t.Context())()
			if got := time.Since(began); got != want {
				t.Errorf("a turn began after %v, want %v", got, want)
			}
		}
		long()
		if len(all) != 2 {
			t.Error("the long one has released the turn of another")
		}
	})
}
