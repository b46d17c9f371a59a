package router

import (
	"errors"
	"net"

	"paas/router/upstream"
)

var errCutShort = errors.New("the answer ended in its head")

// explain says why a request got no answer. It reports false when the client went away.
func (r *Router) explain(ex *exchange, err error, why cause) (failure, bool) {
	f, ok := r.faultOf(ex, err, why)
	if ok {
		r.log.Debug("request failed", "host", ex.host, "code", f.code, "request", ex.id, "client", ex.client, "err", err)
	}
	return f, ok
}

func (r *Router) faultOf(ex *exchange, err error, why cause) (failure, bool) {
	c := &r.counters
	switch why {
	case endedGone, endedSlowRead:
		return failure{}, false
	case endedSlowBody:
		return failSlowClient, true
	case endedUnclear:
		return failBadRequest, true
	case endedIdle:
		return failTimeout.because("Neither the client nor the replica sent anything for %g s.", r.limits.Idle.Seconds()), true
	}
	var taken *takenError
	var dial *upstream.DialError
	var timeout net.Error
	died := errors.As(err, &taken) // what came after that is only how it showed
	switch {
	case errors.Is(err, errNoHost):
		c.noHost.Add(1)
		return failNoHost, true
	case errors.Is(err, errAsleep):
		c.noReplica.Add(1)
		return failNoReplica.because("The app was asleep or starting, and no replica of it served within %g s.", r.limits.Wake.Seconds()), true
	case errors.Is(err, errNoReplica):
		c.noReplica.Add(1)
		return failNoReplica, true
	case errors.Is(err, errIdleApp):
		c.noReplica.Add(1)
		return failIdle, true
	case !died && errors.As(err, &dial):
		c.unreachable.Add(1)
		return failConnect, true
	case why == endedLate, !died && errors.As(err, &timeout) && timeout.Timeout():
		c.timeouts.Add(1)
		return failTimeout.because("A replica did not begin to answer within %g s.", r.limits.FirstByte.Seconds()), true
	case ex.outlived():
		return failDeadline, true
	}
	c.broken.Add(1)
	return failBroken, true
}
