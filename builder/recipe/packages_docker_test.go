//go:build docker && languages

package recipe

import (
	"os/exec"
	"strings"
	"testing"
)

// TestDockerPackagesResolve asks apt for the packages in the recipes' tables, on both releases that the images are based
// on.
func TestDockerPackagesResolve(t *testing.T) {
	names := []string{"ca-certificates", "git", "libatomic1", "libjemalloc2", "openssl", "unzip"}
	for _, l := range pythonLibraries {
		names = append(names, l.packages)
	}
	for _, l := range gemLibraries {
		names = append(names, l.library)
	}
	for _, l := range rustTools {
		names = append(names, l.tool)
	}
	for _, m := range goModulesInC {
		names = append(names, m.headers)
	}
	for _, e := range phpExtensions {
		names = append(names, e.libraries...)
	}
	for _, image := range []string{"debian:bookworm-slim", debianImage} {
		out, err := exec.Command("docker", "run", "--rm", "--network", "host", image, "sh", "-c",
			"apt-get update -qq && apt-get install -sqq --no-install-recommends "+strings.Join(names, " ")+" >/dev/null").CombinedOutput()
		if err != nil {
			t.Errorf("%s: %v\n%s", image, err, out)
		}
	}
}
