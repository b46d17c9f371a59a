package stores

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestLibrariesLoadSilently: package quiet comes before all that prints while it is loaded.
func TestLibrariesLoadSilently(t *testing.T) {
	c := exec.Command(os.Args[0], "-test.run=^$")
	c.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	said, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	loaded := func(name string) int { return strings.Index(string(said), "init "+name+" @") }
	first := loaded("paas/telemetry/quiet")
	for _, name := range []string{"github.com/VictoriaMetrics/metrics", "github.com/VictoriaMetrics/VictoriaMetrics/lib/cgroup"} {
		if at := loaded(name); first < 0 || at < first {
			t.Errorf("%s is loaded before package quiet, or not at all:\n%s", name, said)
		}
	}
}
