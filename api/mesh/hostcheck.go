package mesh

import (
	"context"
	"time"

	"paas/cluster"
)

// The states of a HostCheck.
const (
	CheckPassed  = "ok"
	CheckWarning = "warning"
	CheckFailed  = "broken"
)

// HostCheckTime limits all checks of one host. They take about a second, and far longer in an emulated machine.
const HostCheckTime = 90 * time.Second

// HostCheck is the result of one test that a node has run on its host.
type HostCheck struct {
	Check string `json:"check" doc:"What was tested: containers, routing, links, mtu or open files"`
	State string `json:"state" doc:"ok, warning or broken"`
	Text  string `json:"text"`
	Hint  string `json:"hint,omitempty" doc:"What to change on the host"`
	// Problem and Reason are the parts of Text if the check has failed. Older nodes do not set them.
	Problem string `json:"problem,omitempty"`
	Reason  string `json:"reason,omitempty"`
}

// HostChecker may be implemented in addition to NodeCalls.
type HostChecker interface {
	// CheckHost starts a temporary container and tests its network. A node that runs no apps returns no results.
	CheckHost(ctx context.Context) []HostCheck
}

func addHostCheckMethod(methods map[string]method, calls NodeCalls) {
	if c, ok := calls.(HostChecker); ok {
		methods["host.check"] = unary(func(ctx context.Context, _ nothing) ([]HostCheck, error) { return c.CheckHost(ctx), nil })
	}
}

// CheckHost asks a connected node to test its host. It returns KindNotFound if the node's version cannot.
func (s *SessionServer) CheckHost(ctx context.Context, id cluster.NodeID) ([]HostCheck, error) {
	node, err := s.Node(id)
	if err != nil {
		return nil, err
	}
	return callPeer[[]HostCheck](ctx, node.(remoteNode).peer, "host.check", nothing{})
}
