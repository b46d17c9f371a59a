package cli

import (
	"path/filepath"
	"strings"
	"testing"

	formats "paas/scripts/released"
)

// TestReleasedContextsOpen reads the command line's own files as each release left
// them.
func TestReleasedContextsOpen(t *testing.T) { formats.Each(t, checkReleasedContextsOpen) }

func checkReleasedContextsOpen(t *testing.T, _ int, dir string) {
	target, err := settings{dir: filepath.Join(dir, "home", ".config", "paas")}.lookup("")
	if err != nil {
		t.Fatal(err)
	}
	if target.name != "one" || target.server != "https://172.17.0.1:27443" || target.token == "" || !strings.Contains(target.ca, "BEGIN CERTIFICATE") {
		t.Errorf("context %s at %s with token %t and authority %.30q", target.name, target.server, target.token != "", target.ca)
	}
}
