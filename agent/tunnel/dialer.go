package tunnel

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"time"

	"paas/agent/gateway"
	"paas/api/mesh"
	"paas/cluster"
	"paas/router/upstream"
)

// Dialer opens tunnels from this node to other hosts.
type Dialer struct {
	dial func(ctx context.Context, id cluster.NodeID, alpn string) (*tls.Conn, error)
}

// NewDialer returns a Dialer that reaches other nodes with dial.
func NewDialer(dial func(ctx context.Context, id cluster.NodeID, alpn string) (*tls.Conn, error)) Dialer {
	return Dialer{dial}
}

// Upstream connects to a replica on another host. A failure of the host rather than the replica is an
// *upstream.HostError.
func (r Dialer) Upstream(ctx context.Context, u cluster.Upstream) (net.Conn, error) {
	conn, status, err := r.open(ctx, u.Node, preface{Version: tunnelVersion, Allocation: u.Allocation,
		Instance: u.Instance, Address: u.Address, LongLived: upstream.IsLongLived(ctx)})
	if err != nil {
		return nil, err
	}
	if status != tunnelOpen {
		_ = conn.Close() // the tunnel was refused
		if status == tunnelFull && upstream.IsLongLived(ctx) {
			return nil, upstream.ErrNodeFull
		}
		return nil, cluster.Errorf(cluster.KindUnavailable, "tunnel", "cannot reach replica %s on node %s at %s",
			u.Instance, u.Node, u.Address).
			Because("%s", status)
	}
	return conn, nil
}

// Server connects to the API and the dashboard of a server, which may be this host.
func (r Dialer) Server(ctx context.Context, id cluster.NodeID) (net.Conn, error) {
	conn, err := r.dial(ctx, id, mesh.ALPNWeb)
	if err != nil {
		return nil, &upstream.HostError{Err: err}
	}
	return conn, nil
}

// Probe opens a connection on which another host echoes each byte.
func (r Dialer) Probe(ctx context.Context, id cluster.NodeID) (net.Conn, error) {
	return r.openToHost(ctx, id, tunnelVersion)
}

// Adverts connects to Config.Adverts of another host.
func (r Dialer) Adverts(ctx context.Context, id cluster.NodeID) (net.Conn, error) {
	return r.openToHost(ctx, id, advertsVersion)
}

// openToHost opens a tunnel that ends at the host itself.
func (r Dialer) openToHost(ctx context.Context, id cluster.NodeID, version uint8) (net.Conn, error) {
	conn, status, err := r.open(ctx, id, preface{Version: version})
	if err != nil {
		return nil, err
	}
	if status != tunnelOpen {
		_ = conn.Close() // the tunnel was refused
		return nil, fmt.Errorf("probe node %s: %s", id, status)
	}
	return conn, nil
}

// open sends a preface and returns the status.
func (r Dialer) open(ctx context.Context, id cluster.NodeID, p preface) (*tls.Conn, tunnelStatus, error) {
	conn, err := r.dial(ctx, id, mesh.ALPNTunnel)
	if err != nil {
		return nil, 0, &upstream.HostError{Err: err}
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // in the past, which interrupts the read
	var status [1]byte
	err = p.write(conn)
	if err == nil {
		_, err = io.ReadFull(conn, status[:])
	}
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.NetConn().Close() // no tunnel was established
		return nil, 0, &upstream.HostError{Err: fmt.Errorf("open tunnel to node %s: %w", id, err)}
	}
	return conn, tunnelStatus(status[0]), nil
}

// Link opens a tunnel for a link.
func (r Dialer) Link(ctx context.Context, id cluster.NodeID, call gateway.Call) (*tls.Conn, error) {
	return r.call(ctx, id, linkVersion, call)
}

// Public connects a client of a public port to a healthy replica of app on another host.
func (r Dialer) Public(ctx context.Context, id cluster.NodeID, app cluster.AppName, port uint16) (net.Conn, error) {
	conn, err := r.call(ctx, id, publicVersion, gateway.Call{To: app, Port: port})
	if err != nil {
		return nil, err
	}
	return conn, nil
}

func (r Dialer) call(ctx context.Context, id cluster.NodeID, version uint8, call gateway.Call) (*tls.Conn, error) {
	conn, status, err := r.open(ctx, id, preface{Version: version, Link: &call})
	if err != nil {
		return nil, err
	}
	if status != tunnelOpen {
		_ = conn.Close() // the tunnel was refused
		return nil, fmt.Errorf("reach %s on node %s: %s", call.To, id, status)
	}
	return conn, nil
}
