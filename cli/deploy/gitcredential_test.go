package deploy

import (
	"strings"
	"testing"

	"paas/cli/command"
)

func TestGitGetsTheTokenOnlyForServersOfTheCluster(t *testing.T) {
	target := &command.Target{Server: "https://paas.example.com:7443", Others: []string{"192.0.2.1:7443"}, CA: "PEM"}
	for at, want := range map[string]bool{
		"https://PAAS.example.com:7443": true,
		"https://192.0.2.1:7443":        true,
		"http://192.0.2.1:7443":         false,
		"https://192.0.2.1":             false,
		"https://192.0.2.2:7443":        false,
		"https://":                      false,
	} {
		if scheme, host, _ := strings.Cut(at, "://"); isServerOf(target, scheme, host) != want {
			t.Errorf("%s: want %v", at, want)
		}
	}
}
