package deploy

import (
	"strings"
	"testing"

	"paas/cli/display"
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

func TestOnlyATerminalShowsABuildAsQueued(t *testing.T) {
	b := &cluster.Build{State: cluster.BuildRunning, Queued: true}
	shown, piped := buildStateCell(&display.Output{OutTTY: true}, b), buildStateCell(&display.Output{}, b)
	if !strings.HasSuffix(shown, " queued") || piped != "running" {
		t.Errorf("a terminal shows %q, and a pipe gets %q", shown, piped)
	}
}
