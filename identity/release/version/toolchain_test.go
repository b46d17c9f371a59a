package version

import (
	"os"
	"strings"
	"testing"
)

func TestGoIsOutdatedBeforeItsSecurityFixes(t *testing.T) {
	for v, want := range map[string]bool{"go1.25.20": true, "go1.26.8": true, "go1.26.8 X:nodwarf5": true,
		"go1.26.8-X:nodwarf5": true, "go1.27rc1": true, "go1.27.1": true, Toolchain: false, previousToolchain: false,
		"go1.26.100": false, "go1.28.0": false, "": false, "devel +abc": false} {
		if OutdatedGo(v) != want {
			t.Errorf("%q: want %t", v, want)
		}
	}
}

func TestReleasedModulesRequireTheToolchain(t *testing.T) {
	line := "go " + strings.TrimPrefix(Toolchain, "go")
	for _, file := range []string{"../../../go.mod", "../../../terraform/go.mod"} {
		if text, err := os.ReadFile(file); err != nil || !strings.Contains(string(text), "\n"+line+"\n") {
			t.Errorf("%s lacks the line %q: %v", file, line, err)
		}
	}
}

func TestOlderGoComparesNumbers(t *testing.T) {
	for v, want := range map[string]bool{"go1.26.8": true, "go1.25": true, "go1.26.12": false, "go1.27.0": false, "devel +abc": false} {
		if OlderGo(v, "go1.26.12") != want {
			t.Errorf("%q: want %t", v, want)
		}
	}
}
