package builder

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"

	"github.com/docker/docker/api/types/versions"
	"github.com/docker/docker/client"
	control "github.com/moby/buildkit/api/services/control"
	"github.com/moby/buildkit/session"
	"github.com/moby/buildkit/session/grpchijack"
	"github.com/sirupsen/logrus"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"paas/cluster"
	"paas/identity"
)

// directAPI is the first API version whose engines serve BuildKit's gRPC service on their socket. It replaces the
// /session endpoint, which later engines will drop.
const directAPI = "1.53"

func (a *negotiatedClient) direct() bool {
	return !versions.LessThan(a.api, directAPI) && strings.HasPrefix(a.client.DaemonHost(), "unix://")
}

// connectBuildKit returns a connection to BuildKit's gRPC service.
func (a *negotiatedClient) connectBuildKit() (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///engine", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			if a.direct() {
				return a.client.Dialer()(ctx)
			}
			return a.client.DialHijack(ctx, "/grpc", "h2c", nil)
		}))
}

// openSession offers services to BuildKit until end is called.
func (a *negotiatedClient) openSession(ctx context.Context, services ...session.Attachable) (id string, end func(), err error) {
	logrus.SetOutput(io.Discard) // the session logs through this global; its failures also fail the build
	// Builds with one key would get each other's files.
	sess, err := session.NewSession(ctx, identity.NewID())
	if err != nil {
		return "", nil, fmt.Errorf("open build session: %w", err)
	}
	for _, s := range services {
		sess.Allow(s)
	}
	dial, closeDialer, err := a.sessionDialer()
	if err != nil {
		return "", nil, fmt.Errorf("open build session: %w", err)
	}
	open, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	dialed := make(chan error, 1) // the dialer sends once, or Run ends without dialing
	running.Go(func() {
		defer close(dialed)
		_ = sess.Run(open, func(ctx context.Context, proto string, meta map[string][]string) (net.Conn, error) {
			conn, err := dial(ctx, proto, meta)
			dialed <- err // Run has no other error
			return conn, err
		})
	})
	end = func() {
		cancel()
		_ = sess.Close() // the build is over, so nothing is lost
		running.Wait()
		_ = closeDialer()
	}
	if err := <-dialed; err != nil {
		end()
		return "", nil, a.noSession(ctx, err)
	}
	return sess.ID(), end, nil
}

// sessionDialer returns the dialer that connects a build session to the engine. close releases its resources.
func (a *negotiatedClient) sessionDialer() (dial session.Dialer, close func() error, err error) {
	if !a.direct() {
		return func(ctx context.Context, proto string, meta map[string][]string) (net.Conn, error) {
			return a.client.DialHijack(ctx, "/session", proto, meta)
		}, func() error { return nil }, nil
	}
	conn, err := a.connectBuildKit()
	if err != nil {
		return nil, nil, err
	}
	return grpchijack.Dialer(control.NewControlClient(conn)), conn.Close, nil
}

// noSession returns the error for an engine that refused a build session. There is no fallback to the classic builder,
// because that would interpret the Dockerfile differently.
func (a *negotiatedClient) noSession(ctx context.Context, err error) error {
	if ctx.Err() != nil || client.IsErrConnectionFailed(err) {
		return unreachable("open a build session", err)
	}
	name := "with API " + a.api
	if v, asked := a.client.ServerVersion(ctx); asked == nil {
		name = v.Version + " " + name
	}
	return cluster.Errorf(cluster.KindUnavailable, "engine", "cannot build with Docker Engine %s", name).
		Because("it rejected the build session: %v", err).
		WithHint("install Docker Engine 29 on this node, or upgrade paas").Wrap(err)
}
