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

func FuzzReadCredential(f *testing.F) {
	f.Add("protocol=https\nhost=127.0.0.1:7443\n\n")
	f.Add("capability[]=a\ncapability[]=b\n")
	f.Add("host=a\nhost=b\n")
	f.Fuzz(func(t *testing.T, text string) {
		asked, err := readCredential(strings.NewReader(text))
		if err == nil && strings.Count("\n"+text, "\nhost=") > 1 && !strings.Contains(text, "\n\n") &&
			!strings.HasPrefix(text, "\n") && !strings.Contains(text, "\r") {
			t.Fatalf("%q names two hosts and was read as %q", text, asked)
		}
	})
}
