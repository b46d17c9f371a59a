package gateway

import (
	"context"
	"fmt"

	"paas/cluster"
	"paas/router/udp"
)

// PublicUDPCall returns the call of a router, which succeeds if port is the target of one of app's public UDP ports.
func PublicUDPCall(app cluster.AppName, port uint16) Call {
	return Call{From: cluster.PublicPort{Target: int(port), UDP: true}.Caller(), To: app, Port: port}
}

// ConnectUDP is Connect for a flow of datagrams. The Conn fails when its replica may no longer serve the call.
func (g *Gateway) ConnectUDP(ctx context.Context, call Call) (udp.Conn, error) {
	call.Exact = true // only HTTP has a default port
	for id, address := range g.replicasFor(ctx, call) {
		container := g.occupantOf(address.Addr())
		if container.allocation != id {
			continue
		}
		conn, err := udp.Dial(address)
		if err != nil {
			return nil, err
		}
		conn = guardedConn{conn, func() bool { return g.occupantOf(address.Addr()) == container }}
		return udp.While(conn, cached(func() bool {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), hostTime)
			defer cancel()
			for serving, at := range g.replicasFor(ctx, call) {
				if serving == id {
					return at == address
				}
			}
			return false
		})), nil
	}
	return nil, fmt.Errorf("this node has no healthy replica of %s that %s is linked to", call.To, call.From)
}
