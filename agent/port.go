package agent

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"

	"paas/agent/metrics"
	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
)

// servePort has the node's port between hosts, where no server of the same process
// has it, until ctx ends. Connections of hosts that were removed are ended.
func (a *Agent) servePort(ctx context.Context) error {
	serving, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()
	web, builds := mesh.NewHandover(a.config.Listener.Addr()), mesh.NewHandover(a.config.Listener.Addr())
	port := mesh.NewPort(mesh.PortConfig{Listener: a.config.Listener, Node: a.config.Node, Refused: a.hosts.refuses,
		Protocols: a.protocols(serving, web, builds), Logger: a.log})
	a.port.Store(port)
	client := &http.Client{Transport: a.dialer.Transport(mesh.ALPNWeb, serverDialTime)}
	e := metrics.NewEndpoint(a.config.Node().ID, func() []cluster.Member { return a.hosts.nearest(a.config.Zone) }, client, a.log)
	answered := make(chan error, 2)
	go func() { answered <- e.Serve(serving, web) }()
	go func() { answered <- a.serveBuilds(serving, builds) }()
	err := port.Accept(ctx)
	end()
	port.Close()
	port.Wait()
	return errors.Join(err, <-answered, <-answered)
}

// protocols is what the port speaks; what is begun with it ends with ctx.
func (a *Agent) protocols(ctx context.Context, web, builds *mesh.Handover) []mesh.Protocol {
	return []mesh.Protocol{{ALPN: []string{mesh.ALPNTunnel}, Roles: []identity.Role{identity.RoleServer, identity.RoleAgent},
		Serve: func(conn *tls.Conn, from mesh.Peer) { a.ServeTunnel(ctx, conn, from) }},
		{ALPN: []string{mesh.ALPNPeer}, Roles: []identity.Role{identity.RoleServer},
			Serve: func(conn *tls.Conn, peer mesh.Peer) { builds.GivePeer(conn, peer) }},
		{ALPN: []string{"http/1.1", ""}, Serve: func(conn *tls.Conn, _ mesh.Peer) { web.Give(conn) }}}
}
