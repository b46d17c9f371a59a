package router

import (
	"net"
	"runtime/debug"

	"paas/router/socket"
)

// survive is deferred by what works for one client. A fault of the router's own ends that client's
// connection, as it does in net/http's servers, and not the apps of the whole host.
func (r *Router) survive(c net.Conn) {
	if fault := recover(); fault != nil {
		r.log.Error("a connection was cut: the router has a fault", "fault", fault, "stack", string(debug.Stack()))
		if c != nil { // over HTTP/3 only the stream ends
			_ = c.SetDeadline(socket.PastDeadline())
		}
	}
}
