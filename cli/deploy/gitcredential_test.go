package deploy

import (
	"strings"
	"testing"
)

// The words of the login that a server's console prints, and what git asks its
// helper: there is nothing else by which a machine joins another.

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
