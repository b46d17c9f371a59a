package builder

import (
	"context"
	"net"
	"strings"

	"github.com/docker/docker/api/types/versions"
	"github.com/docker/docker/client"
	control "github.com/moby/buildkit/api/services/control"
	"github.com/moby/buildkit/session"
	"github.com/moby/buildkit/session/grpchijack"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"paas/cluster"
)

// directAPI is the first API version whose engines serve BuildKit's gRPC service on their socket. It replaces the
// /session endpoint, which later engines will drop.
const directAPI = "1.53"

// sessionDialer returns the dialer that connects a build session to the engine. close releases its resources.
func (a *negotiatedClient) sessionDialer() (dial session.Dialer, close func() error, err error) {
	if versions.LessThan(a.api, directAPI) || !strings.HasPrefix(a.client.DaemonHost(), "unix://") {
		return func(ctx context.Context, proto string, meta map[string][]string) (net.Conn, error) {
			return a.client.DialHijack(ctx, "/session", proto, meta)
		}, func() error { return nil }, nil
	}
	conn, err := grpc.NewClient("passthrough:///engine", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return a.client.Dialer()(ctx) }))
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
