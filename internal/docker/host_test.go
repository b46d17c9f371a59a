package docker

import (
	"testing"

	"github.com/docker/docker/api/types/network"
)

func TestHostAddressIsTheGateway(t *testing.T) {
	bridge := network.Inspect{IPAM: network.IPAM{Config: []network.IPAMConfig{{Subnet: "fd00::/64"},
		{Subnet: "172.17.0.0/16", Gateway: "172.17.0.1"}}}}
	if got := HostAddress(&bridge); got != "172.17.0.1" {
		t.Errorf("got %s", got)
	}
	if got := HostAddress(&network.Inspect{}); got != hostGateway {
		t.Errorf("without a gateway: %s", got)
	}
}
