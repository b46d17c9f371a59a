package router

import (
	"bytes"
	"net/http"

	"paas/cluster/metric"
	"paas/router/wire"
)

// WebSockets and event streams stay open while they are idle, so they have a budget of their own and never count against
// Limits.InFlight. Most are known by their request, and are refused before the app sees them.

const eventStreamType = "text/event-stream"

// fewConnections is how many an app may take from a reserve beyond Limits.Connections, so that one busy app cannot lock
// out the dashboard and small apps.
const fewConnections = 32

var failConnections = failure{status: http.StatusServiceUnavailable, code: "H-connections", title: "Too many open connections",
	text:   "The router cannot hold more WebSockets and event streams. Other requests are still served.",
	advice: "More replicas do not help. Add memory, open files or another router; see", run: "paas help router"}

// failNodeConnections is the response if the node of a replica has no tunnel left for the connection.
func failNodeConnections() failure {
	f := failConnections.because("The replica's node cannot hold more WebSockets and event streams. Other requests are still served.")
	f.advice, f.run = "Give that node more memory, or add replicas on other nodes with", "paas scale web+1"
	return f
}

// holdOpen counts an exchange as long-lived, unless the app or the router has reached its limit.
func (r *Router) holdOpen(ex *exchange) (failure, bool) {
	l := ex.app
	own, all, limit := l.longLived.Add(1), r.longLived.Add(1), r.connectionLimit(l)
	l.hadLongLived.Store(true)
	total := int64(r.limits.Connections)
	if own <= fewConnections {
		total += total / 16
	}
	if own <= limit && all <= total {
		ex.longLived = &r.longLived
		return failure{}, true
	}
	l.longLived.Add(-1)
	r.longLived.Add(-1)
	if all > total {
		return failConnections, false
	}
	ex.exceeded = "max-connections"
	f := failConnections.because("The app has reached its limit of %d WebSockets and event streams. Other requests are still served.", limit)
	f.advice, f.run = "More replicas do not help. Raise the limit with", "paas traffic set --max-connections N"
	return f, false
}

func (r *Router) connectionLimit(l *appLoad) int64 {
	if set := l.maxLongLived.Load(); set > 0 {
		return set
	}
	return int64(r.limits.AppConnections)
}

// admitStream counts an event stream that only its response reveals. The app has already acted on the request, so beyond
// the budget it is refused only if requests are short of room too.
func (r *Router) admitStream(ex *exchange, h *wire.Head, client interface{ Abort() }) bool {
	if h.Length >= 0 && !h.Chunked || ex.longLived != nil || !bytes.HasPrefix(h.Get("content-type"), []byte(eventStreamType)) {
		return true
	}
	r.watchAccess(ex, client)
	_, held := r.holdOpen(ex)
	ex.exceeded = ""
	return held || ex.app.requestsInFlight() <= int64(r.limits.InFlight/2)
}

// readLongLived reports the long-lived connections of an app that has had one, and how many it could have now.
func (r *Router) readLongLived(l *appLoad, to *metric.SampleSet) {
	if !l.hadLongLived.Load() {
		return
	}
	own, free := l.longLived.Load(), max(0, int64(r.limits.Connections)-r.longLived.Load())
	to.Add(metric.RouterConnections, float64(own))
	to.Add(metric.RouterConnectionLimit, float64(min(r.connectionLimit(l), max(fewConnections, own+free))))
}
