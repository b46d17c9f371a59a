package routing

import (
	"testing"

	"paas/cluster"
)

func TestHostsThatKeepTheirOwnCertificateBesideAWildcard(t *testing.T) {
	old := cluster.Certificate{Names: []cluster.Hostname{"a.example.com", "b.example.com", "a.b.example.com", "example.com"}}
	for want, names := range map[string][]cluster.Hostname{
		"a.example.com b.example.com": {"*.example.com"},
		"b.example.com":               {"*.example.com", "a.example.com"},
		"a.b.example.com":             {"*.b.example.com"},
		"":                            {"a.example.com"},
	} {
		if got := hostsKeepingCertificate(old, cluster.Certificate{Names: names}); got != want {
			t.Errorf("beside %v: %q, want %q", names, got, want)
		}
	}
}
