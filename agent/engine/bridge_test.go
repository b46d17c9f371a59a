package engine

import (
	"testing"

	"paas/cluster/hostnet"
)

func TestTheOutgoingGuardKnowsTheBridge(t *testing.T) {
	if name := bridgeName("0123456789abcdef"); !hostnet.IsBridge(name) {
		t.Errorf("package hostnet does not take %s for a container network", name)
	}
}
