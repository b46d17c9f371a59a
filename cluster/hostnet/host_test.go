package hostnet

import "testing"

func TestOnlyBridgesOfContainersCount(t *testing.T) {
	for name, want := range map[string]bool{"p-1260dfd2": true, "docker0": true, "br-0123456789ab": true,
		"eth0": false, "br0": false, "br-lan": false, "vmbr0": false, "wg0": false, "lo": false} {
		if IsBridge(name) != want {
			t.Errorf("%s: want %t", name, want)
		}
	}
}
