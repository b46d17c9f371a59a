package socket

import (
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// countingClient counts the checks of its deadlines.
type countingClient struct {
	Client
	checks atomic.Int32
}

func (c *countingClient) Check(time.Duration) int32 {
	c.checks.Add(1)
	return -1
}

func TestSweeperSlowsDownWithoutConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, began := NewSweeper(), time.Now()
		var rare atomic.Int32
		go s.Run(t.Context(), func() { rare.Add(1) })
		clockIsCurrent := func(when string) {
			t.Helper()
			age := time.Since(began) - s.Now()
			if age < 0 || age > Tick || s.Date() != time.Now().UTC().Format(http.TimeFormat) {
				t.Errorf("%s: the clock is %v old, and the date is %s", when, age, s.Date())
			}
		}

		time.Sleep(10*time.Second + 550*time.Millisecond)
		clockIsCurrent("without connections")
		if n := rare.Load(); n != 11 {
			t.Errorf("%d runs in 10 idle seconds, want 11", n)
		}

		c := new(countingClient)
		s.Add(c)
		clockIsCurrent("with a new connection")
		time.Sleep(time.Second)
		clockIsCurrent("a second later")
		if n := c.checks.Load(); n < 10 {
			t.Errorf("%d checks in a second, want at least 10", n)
		}
	})
}
