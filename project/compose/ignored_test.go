package compose

import "testing"

func TestPrivateResolvers(t *testing.T) {
	for address, want := range map[string]bool{
		"10.0.0.2": true, "100.100.100.100": true, "100.20.1.1": false, "1.1.1.1": false, "127.0.0.11": false,
	} {
		if got := isPrivateResolver(address); got != want {
			t.Errorf("isPrivateResolver(%s) = %t, want %t", address, got, want)
		}
	}
}
