package router

import (
	"context"
	"errors"
	"net"

	"paas/cluster"
	"paas/internal/wait"
	"paas/router/tcp"
	"paas/router/udp"
)

// newPorts returns the proxy for public TCP ports, which listens on the same IP address as HTTPS.
func (r *Router) newPorts() *tcp.Proxy {
	host, _, _ := net.SplitHostPort(r.config.HTTPS) // New fails on a bad address
	dial := r.config.DialPort
	if dial == nil {
		dial = func(context.Context, cluster.NodeID, cluster.AppName, int) (net.Conn, error) {
			return nil, errors.ErrUnsupported
		}
	}
	return tcp.New(tcp.Config{Host: host, Node: r.config.Node, Zone: r.config.Zone, Dial: dial,
		MaxConns: 2 * r.limits.InFlight, // one app gets half
		Changed:  func() { wait.Notify(r.changed) }, Logger: r.log})
}

// newUDPPorts is newPorts for UDP.
func (r *Router) newUDPPorts() *udp.Proxy {
	host, _, _ := net.SplitHostPort(r.config.HTTPS) // New fails on a bad address
	return udp.New(udp.Config{Host: host, Node: r.config.Node, Zone: r.config.Zone, Dial: r.config.DialUDP,
		MaxFlows: r.limits.InFlight, Changed: func() { wait.Notify(r.changed) }, Logger: r.log})
}

// setPortRoutes passes each route to the proxy for its protocol.
func (r *Router) setPortRoutes(routes []cluster.PortRoute) {
	var t cluster.RouteTable
	t.AddPorts(routes)
	r.ports.SetRoutes(t.Ports)
	r.udpPorts.SetRoutes(t.UDPPorts)
}

// Called returns the apps that scale to zero and had traffic on a public port since the last call.
func (r *Router) Called() []cluster.AppName { return append(r.ports.Called(), r.udpPorts.Called()...) }
