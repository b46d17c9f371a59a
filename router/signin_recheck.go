package router

import (
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http2"
)

// recheckInterval is how often an open request is checked against this router's table.
const recheckInterval = time.Minute

// recheck ends an exchange, such as a WebSocket, that sign-in would no longer admit.
type recheck struct {
	mu    sync.Mutex
	timer *time.Timer // nil after stop; guarded by mu
}

// startRecheck watches an admitted exchange until it finishes. That includes the long-lived connections of open apps,
// whose sign-in may be turned on later.
func (r *Router) startRecheck(ex *exchange, client interface{ Abort() }) {
	if ex.visitor != nil || ex.longLived != nil {
		r.watchAccess(ex, client)
	}
}

// watchAccess checks an exchange in each recheckInterval. A second call does nothing.
func (r *Router) watchAccess(ex *exchange, client interface{ Abort() }) {
	if ex.recheck != nil {
		return
	}
	path, _, _ := strings.Cut(ex.target(), "?")
	c := &recheck{}
	ex.recheck = c
	c.mu.Lock()
	defer c.mu.Unlock()
	c.timer = time.AfterFunc(recheckInterval, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		switch {
		case c.timer == nil:
		case r.stillAdmits(ex, path):
			c.timer.Reset(recheckInterval)
		default:
			client.Abort()
		}
	})
}

func (r *Router) stillAdmits(ex *exchange, path string) bool {
	t := r.table.Load()
	switch rt := t.routeOf(ex); {
	case rt == nil:
		return ex.visitor == nil
	case !rt.Traffic.RequiresSignIn():
		return true
	case ex.visitor == nil:
		return rt.excepts(path)
	default:
		return r.accepts(t, rt, ex.visitor, time.Now())
	}
}

// stop cancels the timer and waits for a running check, so that the exchange can be reused.
func (c *recheck) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.timer != nil {
		c.timer.Stop()
		c.timer = nil
	}
}

// Abort ends the stream for both the client and the replica.
func (st *stream) Abort() {
	st.conn.mu.Lock()
	st.cancel()
	st.conn.mu.Unlock()
	st.conn.reset(st.id, http2.ErrCodeCancel)
}
