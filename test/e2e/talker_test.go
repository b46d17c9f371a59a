//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/health/grpc_health_v1"

	"paas/internal/testutil/fixture"
)

// deployTalker deploys the talker in a mode, as an app of the same name.
func (h *host) deployTalker(what string) {
	h.t.Helper()
	dir := h.t.TempDir()
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w", "-o", filepath.Join(dir, "talker"), "./talker")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	fixture.Run(h.t, cmd)
	h.write(dir, "Dockerfile", "FROM scratch\nCOPY talker /talker\nCMD [\"/talker\", \""+what+"\"]\n")
	h.must(dir, "apps", "create", what)
	h.must(dir, "deploy", ".", "-a", what)
}

// TestGRPCAppsRespond: an app that speaks gRPC only becomes healthy and is called
// through the router.
func TestGRPCAppsRespond(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.deployTalker("calls")
	if wrong := h.calls(); wrong != "" {
		t.Error(wrong)
	}
}

// clusterCalls: gRPC reaches an app whose one replica is on another host than the router.
func clusterCalls(f *fleet) {
	f.deployTalker("calls")
	for _, m := range f.members {
		h := f.through(m)
		f.await("gRPC through "+m.name, 10*time.Second, h.calls)
	}
	f.must(f.home, "apps", "destroy", "-a", "calls", "--confirm", "calls")
}

// calls makes one gRPC call and opens one stream. It returns the problem, or "".
func (h *host) calls() string {
	dial := h.dial
	if dial == nil {
		dial = func(ctx context.Context, to string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", to)
		}
	}
	c, err := grpc.NewClient("passthrough:///calls.localhost",
		grpc.WithTransportCredentials(credentials.NewTLS(h.client.Transport.(*http.Transport).TLSClientConfig)),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return dial(ctx, h.httpsAddr) }))
	if err != nil {
		return err.Error()
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	health := grpc_health_v1.NewHealthClient(c)
	answer, err := health.Check(ctx, &grpc_health_v1.HealthCheckRequest{})
	if err != nil || answer.Status != grpc_health_v1.HealthCheckResponse_SERVING {
		return fmt.Sprintf("unary call: %v, %v", answer, err)
	}
	stream, err := health.Watch(ctx, &grpc_health_v1.HealthCheckRequest{})
	if err == nil {
		answer, err = stream.Recv()
	}
	if err != nil || answer.Status != grpc_health_v1.HealthCheckResponse_SERVING {
		return fmt.Sprintf("stream: %v, %v", answer, err)
	}
	return ""
}
