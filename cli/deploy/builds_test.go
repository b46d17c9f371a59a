package deploy

import (
	"strings"
	"testing"

	"paas/cluster"
)

func TestBaseTextNamesTheBaseImages(t *testing.T) {
	digest := "sha256:89bc66e0" + strings.Repeat("0", 56)
	for want, bases := range map[string][]cluster.Base{
		"-":                            nil,
		"debian:bookworm-slim@89bc66e": {{Name: "debian:bookworm-slim", Digest: digest}},
		"debian:bookworm-slim@89bc66e +1": {{Name: "golang:1", Digest: "sha256:1"},
			{Name: "debian:bookworm-slim", Digest: digest}},
		"debian@" + digest: {{Name: "debian@" + digest, Digest: digest}},
		"odd@":             {{Name: "odd"}},
	} {
		if got := baseText(bases); got != want {
			t.Errorf("%v: %q, want %q", bases, got, want)
		}
	}
}
