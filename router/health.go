package router

import (
	"context"
	"maps"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"paas/internal/wait"
	"paas/router/socket"
)

const (
	// healthPath is where load balancers check the router, on any host name that is no app's.
	healthPath = "/healthz"
	// failedChecks is how many checks in a row must fail for HAProxy and most clouds to avoid a server.
	failedChecks = 3
	// maxWithdrawal limits Withdraw. systemd allows 45 s for a stop, whose other steps can take 32 s.
	maxWithdrawal = 13 * time.Second
	// A client counts as a load balancer while its checks are less than maxCheckInterval apart.
	maxCheckInterval = 35 * time.Second
	maxCheckers      = 64
)

var (
	healthy      = failure{status: http.StatusOK}
	failNoRoutes = failure{status: http.StatusServiceUnavailable, code: "H-unready", title: "The router is not ready",
		text: "It has not received any routes yet.", advice: "Check its connection to the servers with", run: "paas nodes"}
	failWithdrawn = failure{status: http.StatusServiceUnavailable, code: "H-unready", title: "The router is not ready",
		text: "Its node is draining or about to stop.", advice: "Check the node with", run: "paas nodes"}
)

// health is what a router tells load balancers, and what it knows about them. It is safe for concurrent use.
type health struct {
	draining, stopping atomic.Bool
	// shedding is set once load balancers have noticed a drain. Clients then lose their connections, and reconnect elsewhere.
	shedding atomic.Bool

	mu        sync.Mutex
	checkers  map[checker]checks // guarded by mu
	drainedAt time.Time          // likewise
}

// A checker is one port of the router, as one client sees it.
type checker struct{ client, scheme string }

type checks struct {
	last     time.Time
	interval time.Duration // between the last two; 0 after the first
}

func (h *health) record(c checker, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.checkers, func(_ checker, x checks) bool { return now.Sub(x.last) > maxCheckInterval })
	switch before, known := h.checkers[c]; {
	case known:
		h.checkers[c] = checks{now, now.Sub(before.last)}
	case h.checkers == nil:
		h.checkers = map[checker]checks{c: {last: now}}
	case len(h.checkers) < maxCheckers:
		h.checkers[c] = checks{last: now}
	}
}

// noticeTime returns how long the slowest load balancer needs to notice a failure, or 0 if there is none.
func (h *health) noticeTime(now time.Time) (d time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, x := range h.checkers {
		if x.interval > 0 && now.Sub(x.last) <= maxCheckInterval {
			d = max(d, failedChecks*x.interval+time.Second)
		}
	}
	return min(d, maxWithdrawal)
}

// checkHealth returns the response to a request for healthPath, or false if an app or the dashboard has to serve it.
func (r *Router) checkHealth(ex *exchange, method string) (failure, bool) {
	rt := r.table.Load().route(ex.host)
	if rt != nil && rt.App != "" || method != http.MethodGet && method != http.MethodHead {
		return failure{}, false
	}
	r.health.record(checker{ex.client, ex.scheme}, time.Now())
	switch {
	case r.health.draining.Load() || r.health.stopping.Load():
		return failWithdrawn, true
	case !r.HasRoutes():
		return failNoRoutes, true
	}
	return healthy, rt == nil || ex.scheme != "https" // the dashboard has this path too
}

// setDraining returns when the current drain began.
func (h *health) setDraining(draining bool, now time.Time) time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.draining.Swap(draining) {
		h.drainedAt = now
	}
	return h.drainedAt
}

// SetDraining makes health checks fail, or pass again. The router serves all other requests in either case. Repeat the call
// during a drain: the first one after load balancers have noticed it closes the connections that clients keep open.
func (r *Router) SetDraining(draining bool) {
	now := time.Now()
	since, notice := r.health.setDraining(draining, now), r.health.noticeTime(now)
	shed := draining && (r.health.shedding.Load() || notice > 0 && now.Sub(since) >= notice)
	if was := r.health.shedding.Swap(shed); shed && !was {
		r.CloseKeptConnections()
	}
}

// CloseKeptConnections closes the connections of clients that are idle now, and the others after their responses.
func (r *Router) CloseKeptConnections() { r.clock.Each(socket.Client.Drain) }

// HasRoutes reports whether the router has a route table, which may be from before its start.
func (r *Router) HasRoutes() bool { return r.table.Load().source.Index != 0 }

// IsChecked reports whether a load balancer checks the router's health.
func (r *Router) IsChecked() bool { return r.health.noticeTime(time.Now()) > 0 }

// Withdraw makes health checks fail for good, and waits until load balancers have had the time to notice, or ctx ends. It
// returns at once if none checks this router.
func (r *Router) Withdraw(ctx context.Context) {
	r.health.stopping.Store(true)
	if d := r.health.noticeTime(time.Now()); d > 0 {
		r.log.Info("waiting for load balancers to notice the stop", "took", d)
		_ = wait.Sleep(ctx, d) // the router stops in either case
	}
}
