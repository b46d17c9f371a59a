package agent

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"testing"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/identity/identitytest"
)

type idleWorker struct{ http.Handler }

func (idleWorker) Run(context.Context) error { return nil }

func TestOnlyServersReachTheBuildWorker(t *testing.T) {
	const agentID cluster.NodeID = "00000000000000aa"
	ca := identitytest.Authority(t, "test")
	a := &Agent{config: Config{Worker: idleWorker{http.NotFoundHandler()}}, log: slog.New(slog.DiscardHandler)}
	at := listenAsHost(t, identitytest.Node(t, ca, agentID, identity.RoleAgent), func(ctx context.Context, at net.Addr) []mesh.Protocol {
		builds := mesh.NewHandover(at)
		go func() { _ = a.serveBuilds(ctx, builds) }()
		return a.protocols(ctx, nil, builds)
	})
	for role, admitted := range map[identity.Role]bool{identity.RoleServer: true, identity.RoleAgent: false} {
		caller := identitytest.Node(t, ca, "00000000000000cc", role)
		d := &mesh.Dialer{Node: func() *identity.Node { return caller }, Addresses: func(cluster.NodeID) []string { return []string{at} }}
		res, err := (&http.Client{Transport: d.Transport(mesh.ALPNPeer, patience)}).Get("https://" + string(agentID) + "/builds/b-1")
		if (err == nil) != admitted {
			t.Errorf("role %s: got %v", role, err)
		}
		if err == nil {
			_ = res.Body.Close()
		}
	}
}
