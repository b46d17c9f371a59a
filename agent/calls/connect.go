package calls

import (
	"context"
	"io"
	"net"
	"strconv"
	"sync"
	"time"

	"paas/agent/engine"
	"paas/agent/replica"
	"paas/api/mesh"
	"paas/cluster"
)

// dialTime bounds the connection to a container on this host.
const dialTime = time.Second

// Connect opens a TCP connection to a port of a replica's container and relays it over t.
func (c *Handler) Connect(ctx context.Context, in mesh.ConnectRequest, t mesh.Terminal) (int, error) {
	if c.config.Runtime.Containers == nil {
		return 0, engine.ErrNoApps
	}
	o, ok := c.config.Observed(in.Allocation)
	if !ok || !replica.ShouldRun(o.Observation.State) {
		return 0, notRunning(in.App, in.Instance)
	}
	container, err := c.config.Runtime.Containers.Inspect(ctx, o.Observation.ContainerID)
	if err != nil {
		return 0, terminalError("connect to "+in.Instance, err)
	}
	if container.IP == "" {
		return 0, notRunning(in.App, in.Instance)
	}
	dialing, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	var d net.Dialer
	conn, err := d.DialContext(dialing, "tcp", net.JoinHostPort(container.IP, strconv.Itoa(in.Port)))
	if err != nil {
		return 0, cluster.Errorf(cluster.KindUnavailable, "port", "cannot connect to %s on port %d", in.Instance, in.Port).
			Because("nothing is listening on the port, or only on 127.0.0.1").
			WithFix("listen on 0.0.0.0; check the logs", "paas logs -a %s", in.App).Wrap(err)
	}
	return 0, relay(ctx, t, conn.(*net.TCPConn))
}

// relay copies both ways until the replica closes its side or the caller disconnects.
func relay(ctx context.Context, t mesh.Terminal, conn *net.TCPConn) error {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() }) // wakes both directions
	defer stop()
	var up sync.WaitGroup
	defer up.Wait()
	defer cancel()
	up.Go(func() {
		if _, err := io.Copy(conn, mesh.Input(ctx, t)); err != nil {
			cancel()
			return
		}
		_ = conn.CloseWrite() // fails if the replica has closed, which the other direction notices
	})
	_, err := io.Copy(&frameWriter{ctx, t, mesh.FrameStdout}, conn)
	if ctx.Err() != nil {
		return ErrCallerGone
	}
	return err
}
