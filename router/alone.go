package router

import (
	"time"

	"paas/router/wire"
)

// alone is the pace of work that goes on without a client.
type alone struct {
	r    *Router
	pace pace
}

func (r *Router) alone() *alone {
	a := &alone{r: r}
	a.pace.limits = &r.limits
	a.pace.begin(r.clock.Now())
	r.clock.Add(a)
	return a
}

func (a *alone) end() { a.r.clock.Remove(a) }

func (a *alone) Check(now time.Duration) int32 {
	if why := a.pace.judge(now); why != notEnded {
		a.pace.end(why)
	}
	return -1
}

func (a *alone) early(*wire.Head) {} // for clients

func (a *alone) Hangup() {}
func (a *alone) Drain()  {}
func (a *alone) Abort()  { a.pace.end(endedGone) }
