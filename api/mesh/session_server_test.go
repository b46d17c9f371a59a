package mesh

import (
	"log/slog"
	"strings"
	"testing"

	"paas/cluster"
)

func TestTheErrorForADisconnectedNodeHasItsName(t *testing.T) {
	s := NewSessionServer(SessionServerConfig{Calls: struct{ ServerCalls }{}, Logger: slog.New(slog.DiscardHandler),
		NodeName: func(cluster.NodeID) string { return "paris-1" }})
	if _, err := s.Node("00000000000000aa"); err == nil || !strings.Contains(err.Error(), "node paris-1 is not connected") {
		t.Errorf("got %v", err)
	}
}
