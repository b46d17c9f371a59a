package upstream

import (
	"context"
	"io"
	"log/slog"
	"net"
	"testing"

	"paas/cluster"
)

func TestARestartedNodeIsDialedBeforeItsWatchRetries(t *testing.T) {
	n := &remote{node: "far", conns: map[*remoteConn]struct{}{}, dials: map[*remoteConn]context.CancelFunc{}}
	s := &Set{log: slog.New(slog.DiscardHandler), remotes: map[cluster.NodeID]*remote{n.node: n}}
	dial := func() error {
		_, err := n.dial(t.Context(), func(context.Context) (net.Conn, error) { return &net.TCPConn{}, nil })
		return err
	}
	s.doubt(n, io.EOF)
	n.cut()
	if dial() == nil {
		t.Fatal("a lost node was dialed")
	}
	s.Restarted("unknown")
	s.Restarted(n.node)
	if dial() != nil || n.out.Load() {
		t.Error("the node is still ejected")
	}
}
