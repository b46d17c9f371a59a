package engine

import (
	"errors"
	"io/fs"
	"testing"

	"paas/agent/ipv6"
	"paas/api/mesh"
)

func TestAnIsolatedContainerGetsNoIPv6(t *testing.T) {
	type object = map[string]any
	for isolated, want := range map[bool]error{true: nil, false: fs.ErrNotExist} { // the error shows an attempt
		s := Spec{Cluster: "c0ffee", Assignment: mesh.Assignment{Isolated: isolated}}
		host := hostConfig(s, gifts{})
		confine(host, s)
		d := stubEngine(t, object{"/containers/a/json": object{"Id": "a", "State": object{"Running": true},
			"Config": containerConfig(s), "HostConfig": host,
			"NetworkSettings": object{"SandboxKey": t.TempDir() + "/missing"}}})
		if err := d.connectIPv6(t.Context(), &ipv6.Network{}, "a"); !errors.Is(err, want) {
			t.Errorf("isolated %t: got %v, want %v", isolated, err, want)
		}
	}
}
