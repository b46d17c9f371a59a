package mesh

import (
	"context"

	"paas/cluster"
)

// FloatingChecker may be implemented in addition to NodeCalls.
type FloatingChecker interface {
	// CheckFloating returns why the node's router could not hold a list of floating addresses, or "". It changes nothing.
	CheckFloating(ctx context.Context, addresses string) string
}

func addFloatingMethod(methods map[string]method, calls NodeCalls) {
	if c, ok := calls.(FloatingChecker); ok {
		methods["floating.check"] = unary(func(ctx context.Context, list string) (string, error) { return c.CheckFloating(ctx, list), nil })
	}
}

// CheckFloating calls the FloatingChecker of a connected node. It returns KindNotFound if the node has none.
func (s *SessionServer) CheckFloating(ctx context.Context, id cluster.NodeID, addresses string) (string, error) {
	node, err := s.Node(id)
	if err != nil {
		return "", err
	}
	return callPeer[string](ctx, node.(remoteNode).peer, "floating.check", addresses)
}
