package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"paas/cli/command"
	formats "paas/test/released"
)

// The context files that each release wrote can still be read.
func TestReleasedContextsOpen(t *testing.T) { formats.Each(t, checkReleasedContextsOpen) }

func checkReleasedContextsOpen(t *testing.T, _ int, dir string) {
	target, err := command.Settings{Dir: filepath.Join(dir, "home", ".config", "paas")}.Lookup("")
	if err != nil {
		t.Fatal(err)
	}
	if target.Name != "one" || target.Server != "https://172.17.0.1:27443" || target.Token == "" ||
		!strings.Contains(target.CA, "BEGIN CERTIFICATE") {
		t.Errorf("context %s at %s with token %t and authority %.30q", target.Name, target.Server, target.Token != "", target.CA)
	}
}
